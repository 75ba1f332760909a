#include "storage/table/inspect/stored_columns.h"

#include <algorithm>

#include <arrow/array.h>
#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/rewrite_advice.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/table/catalog/partition_format.h"
#include "storage/table/plain_files.h"

namespace skep::table {
namespace {

// Trino fails on most type changes that it does not support. For these it returns wrong values.
bool TrinoMisreads(FileFormat format, const HiveType& stored, const HiveType& declared) {
  for (size_t i = 0; i < stored.children.size(); ++i) {
    const size_t target =
        stored.kind == TypeKind::kStruct
            ? FindFieldName(declared.field_names, stored.field_names[i]).value_or(SIZE_MAX)
            : i;
    if (target < declared.children.size() &&
        TrinoMisreads(format, stored.children[i], declared.children[target])) {
      return true;
    }
  }
  const bool to_string = declared.kind == TypeKind::kString;
  switch (stored.kind) {
    case TypeKind::kDate:
      return declared.kind == TypeKind::kTimestamp &&
             (format == FileFormat::kAvro || format == FileFormat::kText);
    case TypeKind::kDecimal:
      if (to_string) return format != FileFormat::kText;  // trailing zeros, or Avro's raw bytes
      if (declared.kind != TypeKind::kDecimal) break;
      return format == FileFormat::kAvro && stored.scale != declared.scale;
    case TypeKind::kFloat:
    case TypeKind::kDouble:
      return to_string && format == FileFormat::kOrc;  // NaN becomes NULL
    case TypeKind::kChar:
      if (format == FileFormat::kOrc) return declared.kind != TypeKind::kChar;  // keeps the padding
      [[fallthrough]];
    case TypeKind::kVarchar:
    case TypeKind::kString:
      return declared.kind == TypeKind::kBinary && format == FileFormat::kText;
    default:
      break;
  }
  return format == FileFormat::kParquet && declared.kind == TypeKind::kFloat;
}

// A binary RCFile does not record its types. Returns what would be wrong, or an empty string.
absl::StatusOr<std::string> HarmToBinaryRcFile(const TableRow& table,
                                               const ChangedColumns& changed) {
  if (HadoopFormatOf(table.format, table.properties) != HadoopFormat::kBinaryRcFile) return "";
  SKEP_ASSIGN_OR_RETURN(const auto before, RcFileColumns(table.schema.columns, table.properties));
  SKEP_ASSIGN_OR_RETURN(const auto after, RcFileColumns(changed.columns, table.properties));
  for (size_t i = 0; i < after.size(); ++i) {
    if (changed.origins[i] != i || SameInBinaryRcFile(before[i].type, after[i].type)) continue;
    return fmt::format("`{}` is stored as {}, whose bytes would be misread as {}",
                       after[i].name,
                       before[i].type.ToString(),
                       after[i].type.ToString());
  }
  return "";
}

// Prefers the property that Hive obeys too.
std::string StatementToMatch(const TableRow& table, bool by_position) {
  const bool as_hive = table.format == FileFormat::kParquet &&
                       PropertyIgnoreCase(table.properties, kColumnMatchingProperty).empty();
  return fmt::format(
      "ALTER TABLE {} SET TBLPROPERTIES ({})",
      table.name.ToString(),
      as_hive
          ? fmt::format("'parquet.column.index.access' = '{}'", by_position)
          : fmt::format("'{}' = '{}'", kColumnMatchingProperty, by_position ? "position" : "name"));
}

// Whether the row names a column, or has no value in any column that can tell a value from a name.
bool MayBeHeader(const arrow::RecordBatch& rows, int64_t row) {
  bool can_tell = false;
  bool has_value = false;
  for (int i = 0; i < rows.num_columns(); ++i) {
    const auto* const text = dynamic_cast<const arrow::StringArray*>(rows.column(i).get());
    if (text != nullptr && AsciiEqualsIgnoreCase(text->GetView(row), rows.column_name(i)))
      return true;
    can_tell |= text == nullptr;
    has_value |= text == nullptr && rows.column(i)->IsValid(row);
  }
  return can_tell && !has_value;
}

// Gives `properties` the count of skipped lines that `former` has. Returns how many more it had.
int64_t ResetSkippedLines(const char* key, const Properties& former, Properties& properties) {
  const auto count = [key](const Properties& all) {
    return ParseInt64(TrimBlanks(PropertyIgnoreCase(all, key))).value_or(0);
  };
  const int64_t more = count(properties) - count(former);
  std::erase_if(properties,
                [key](const auto& one) { return AsciiEqualsIgnoreCase(one.first, key); });
  properties[key] = std::to_string(count(former));
  return more;
}

}  // namespace

StoredColumnCheck::StoredColumnCheck(fs::FileSystem& fs,
                                     const TableRow& table,
                                     const ChangedColumns& changed,
                                     TrinoMode trino)
    : fs_(fs),
      defined_(table),
      changed_(changed),
      trino_(trino),
      dropped_before_(DroppedColumnsOf(table.properties)) {}

absl::Status StoredColumnCheck::UseStorage(const PartitionStorage& storage) {
  const bool same = storage.format == storage_.format && storage.properties == storage_.properties;
  if (format_ != nullptr && same) return absl::OkStatus();
  storage_ = storage;
  table_ = AsStoredIn(defined_, storage);
  seen_.clear();
  matching_ = ColumnMatchingOf(table_.format, table_.properties);
  if (!names_in_files()) {
    const bool json = IsJsonSerde(PropertyIgnoreCase(table_.properties, kSerdeProperty));
    matching_ = json ? ColumnMatching::kName : ColumnMatching::kPosition;
  }
  SKEP_ASSIGN_OR_RETURN(format_, format::MakeDataFormat(fs_, table_.format, table_.properties));
  return absl::OkStatus();
}

absl::Status StoredColumnCheck::CheckFiles(const Scan& files, const PartitionStorage& storage) {
  SKEP_RETURN_IF_ERROR(UseStorage(storage));
  for (const ScanPiece& piece : files.pieces()) SKEP_RETURN_IF_ERROR(CheckFile(piece.file));
  return absl::OkStatus();
}

Properties StoredColumnCheck::PropertiesToSet() const {
  if (dropped_ == dropped_before_) return {};
  return {{std::string(kDroppedColumnsProperty),
           JoinText(std::vector(dropped_.begin(), dropped_.end()), ",")}};
}

bool StoredColumnCheck::names_in_files() const {
  return table_.format != FileFormat::kText && table_.format != FileFormat::kOther;
}

absl::StatusOr<std::string> StoredColumnCheck::HarmToFields() const {
  if (changed_.columns.size() != table_.schema.columns.size() && !names_in_files() &&
      AsciiEqualsIgnoreCase(
          PropertyIgnoreCase(table_.properties, "serialization.last.column.takes.rest"), "true"))
    return "the last column takes the rest of each line";
  return HarmToBinaryRcFile(table_, changed_);
}

absl::StatusOr<std::vector<Column>> StoredColumnCheck::ColumnsOf(const SourceFile& file) const {
  if (file.tail != nullptr) return ColumnsOfTail(*file.tail);
  if (!names_in_files()) {
    // Any file may still have the fields of the dropped columns.
    std::vector<Column> columns = table_.schema.columns;
    for (const std::string& name : dropped_before_) {
      columns.push_back({name, ParseHiveType("string").value()});
    }
    return columns;
  }
  SKEP_ASSIGN_OR_RETURN(const auto reader, format_->OpenReader(file.path, table_.schema.columns));
  return reader->columns();
}

absl::Status StoredColumnCheck::RefuseFile(const std::string& path,
                                           const std::string& problem) const {
  bool renames = false;
  bool moves = false;
  for (size_t i = 0; i < changed_.columns.size(); ++i) {
    const std::optional<size_t>& origin = changed_.origins[i];
    renames |= origin && changed_.columns[i].name != table_.schema.columns[*origin].name;
    moves |= origin && *origin != i;
  }
  std::string advice = "Create another table and copy the rows";
  if (!(matching_ == ColumnMatching::kName ? renames : moves)) {  // another change is in the way
    const bool is_current = NamesOfColumns(seen_.back()) == NamesOfColumns(table_.schema.columns);
    if (IsTransactional(table_.kind) && names_in_files())
      advice = is_current ? "Make each change in a statement of its own"
                          : "First " + AdviceToRewrite(table_);
  } else if (IsTransactional(table_.kind) &&
             (table_.format == FileFormat::kOrc || table_.format == FileFormat::kParquet)) {
    // Matching by name would lose the values of a column that was renamed earlier.
    const std::vector<Column>& stored = seen_.back();
    const std::vector<Column>& columns = table_.schema.columns;
    const auto differ = std::ranges::mismatch(stored, columns, {}, &Column::name, &Column::name);
    const bool rewrites = !renames && differ.in1 != stored.end() && differ.in2 != columns.end();
    advice = renames && moves ? "Rename in a statement of its own"
                              : "First " + (rewrites ? AdviceToRewrite(table_) + ". Then " : "") +
                                    "run " + StatementToMatch(table_, /*by_position=*/renames);
  }
  return CannotAlter(table_.name, fmt::format("in {}, {}. {}", Printable(path), problem, advice));
}

absl::Status StoredColumnCheck::CheckFile(const SourceFile& file) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<Column> stored, ColumnsOf(file));
  if (std::ranges::count(seen_, stored) > 0) return absl::OkStatus();
  seen_.push_back(stored);
  const std::vector<Column>& old_columns = table_.schema.columns;
  SKEP_ASSIGN_OR_RETURN(const std::string harm, HarmToFields());
  if (!harm.empty()) return RefuseFile(file.path, harm);
  SKEP_ASSIGN_OR_RETURN(
      const auto before,
      ColumnMapping::Make(stored, old_columns, old_columns, file.path, matching_));
  const auto after =
      ColumnMapping::Make(stored, changed_.columns, changed_.columns, file.path, matching_);
  if (!after.ok()) {
    return RefuseFile(file.path,
                      "column `" + MetadataOf(after.status())["column"] +
                          "` would get stored values that do not fit it" +
                          (matching_ == ColumnMatching::kName
                               ? ""
                               : ", because columns are matched by their position"));
  }
  for (size_t i = 0; i < changed_.columns.size(); ++i) {
    const std::string& name = changed_.columns[i].name;
    const std::string source = after->SourceOf(i);
    const std::optional<size_t>& origin = changed_.origins[i];
    const HiveType& type = changed_.columns[i].type;
    if (trino_.refuses_misread_values() && origin && !source.empty() &&
        type != old_columns[*origin].type) {
      const HiveType& old_type = std::ranges::find(stored, source, &Column::name)->type;
      if (TrinoMisreads(table_.format, old_type, type)) {
        return CannotAlter(table_.name,
                           fmt::format("Trino would read wrong values for `{}` from {}, where it "
                                       "is {}. Create another table and copy the rows",
                                       name,
                                       Printable(file.path),
                                       old_type.ToString()));
      }
    }
    // A new column may show a stored one of its name that the table never listed.
    const bool uncovers = !origin && source == name && !dropped_before_.contains(name) &&
                          std::ranges::count(before.file_names(), name) == 0;
    if (uncovers || source == (origin ? before.SourceOf(*origin) : "")) continue;
    if (source == name) {
      return RefuseFile(
          file.path, fmt::format("the new `{}` would show the values of an earlier column", name));
    }
    return RefuseFile(file.path,
                      source.empty()
                          ? fmt::format("`{}` would lose its values", name)
                          : fmt::format("`{}` would get the values stored as `{}`", name, source));
  }
  for (const Column& column : stored) {
    const std::string& name = column.name;
    const bool loses = std::ranges::count(before.file_names(), name) > 0 &&
                       std::ranges::count(after->file_names(), name) == 0;
    if (loses || dropped_before_.contains(name)) dropped_.insert(name);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> HarmOfDelimiters(fs::FileSystem& fs,
                                             const TableRow& table,
                                             const std::string& path,
                                             Properties properties) {
  const int64_t headers = ResetSkippedLines("skip.header.line.count", table.properties, properties);
  const int64_t footers = ResetSkippedLines("skip.footer.line.count", table.properties, properties);
  const std::vector<Column>& columns = table.schema.columns;
  const auto before = ReadFirstRows(fs, path, table.format, table.properties, columns);
  if (ReasonOf(before.status()) == ErrorReason::kNotSupported) return "";
  SKEP_RETURN_IF_ERROR(before.status());
  if (*before == nullptr) return "";
  SKEP_ASSIGN_OR_RETURN(const auto after,
                        ReadFirstRows(fs, path, table.format, properties, columns));
  if (after == nullptr) return "no row would be left";
  if (footers > 0) return "the last row would be hidden";
  for (int64_t row = 0; row < std::min(headers, after->num_rows()); ++row) {
    if (!MayBeHeader(*after, row)) return fmt::format("row {} would be hidden", row + 1);
  }
  bool fills = false;
  std::string harm;
  for (int i = 0; i < after->num_columns(); ++i) {
    const arrow::Array& was = *(*before)->column(i);
    const arrow::Array& will_be = *after->column(i);
    if (will_be.null_count() > was.null_count())
      return fmt::format("`{}` would lose its values", columns[i].name);
    fills |= will_be.null_count() < was.null_count();
    if (!will_be.Equals(was, arrow::EqualOptions().nans_equal(true)))
      harm = fmt::format("`{}` would show other values", columns[i].name);
  }
  return fills ? "" : harm;
}

}  // namespace skep::table
