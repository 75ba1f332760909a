#include "server/rpc/matching_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/duties/table_facts.h"
#include "server/state/errors.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/data_format.h"
#include "storage/model/errors.h"
#include "storage/model/hive/matching_properties.h"
#include "storage/model/hive/rewrite_advice.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/table/catalog/column_rules.h"
#include "storage/table/column_mapping.h"
#include "storage/table/inspect/bucket_check.h"
#include "storage/table/inspect/stored_columns.h"
#include "storage/table/scan_options.h"
#include "storage/table/source_errors.h"

namespace skep::rpc {
namespace {

Properties PropertiesAfter(const TableRow& table,
                           const Properties& set,
                           const std::vector<std::string>& unset) {
  Properties properties = table.properties;
  for (const std::string& key : unset) properties.erase(key);
  for (const auto& [key, value] : set) properties[key] = value;
  return properties;
}

// Whether the table is the file without some of its columns, which another system has dropped. A
// drop by Skep is on record, and a rename may have followed it.
bool LacksOnlyDroppedColumns(const TableRow& table, const std::vector<Column>& stored) {
  const std::set<std::string> dropped = DroppedColumnsOf(table.properties);
  auto rest = stored.begin();
  return std::ranges::all_of(table.schema.columns, [&](const Column& column) {
    rest = std::ranges::find(rest, stored.end(), column.name, &Column::name);
    return rest != stored.end() && !dropped.contains(column.name);
  });
}

// A clause that says what would go wrong with a file of these columns, or an empty string.
std::string HarmOfMatching(const TableRow& table,
                           const std::vector<Column>& stored,
                           ColumnMatching matching) {
  const std::vector<Column>& columns = table.schema.columns;
  const auto before = table::ColumnMapping::Make(
      stored, columns, columns, "", ColumnMatchingOf(table.format, table.properties));
  if (!before.ok()) return "";  // choosing a matching is how to make it readable
  const auto after = table::ColumnMapping::Make(stored, columns, columns, "", matching);
  if (!after.ok())
    return "`" + MetadataOf(after.status())["column"] +
           "` would get stored values that do not fit it";
  const std::set<std::string> dropped = DroppedColumnsOf(table.properties);
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string old_source = before->SourceOf(i), source = after->SourceOf(i);
    // This is how Hive's users get back the values of a renamed column.
    const bool recovers = old_source.empty() && !dropped.contains(source);
    if (source == old_source || recovers) continue;
    if (matching == ColumnMatching::kName && LacksOnlyDroppedColumns(table, stored)) {
      Log(LogLevel::kWarn,
          "table.column_shows_other_values",
          {{"table", table.name.ToString()},
           {"column", columns[i].name},
           {"was_stored_as", old_source}});
      return "";
    }
    return source.empty() ? fmt::format("`{}` would lose its values", columns[i].name)
                          : fmt::format("`{}` would show other values, those stored as `{}`",
                                        columns[i].name,
                                        Printable(source));
  }
  return "";
}

// Only SET takes the value that forces a change. An empty value means the same as none.
std::string StatementToForce(const TableName& table,
                             Properties set,
                             const std::vector<std::string>& unset) {
  for (const std::string& key : unset) set.emplace(key, "");
  std::string pairs;
  for (const auto& [key, value] : set) {
    if (IsMatchingProperty(key)) pairs += fmt::format("'{}' = '{}', ", key, Printable(value));
  }
  return fmt::format("ALTER TABLE {} SET TBLPROPERTIES ({}'{}' = 'true')",
                     table.ToString(),
                     pairs,
                     kForceMatchingProperty);
}

absl::Status ForEachScan(fs::FileSystem& fs,
                         const duties::TableFacts& facts,
                         const std::function<absl::Status(const table::Scan&)>& visit) {
  SKEP_ASSIGN_OR_RETURN(const table::ScanOptions options, table::ScanOptionsFor(facts.table));
  const acid::Visibility visibility = duties::VisibilityOf(facts.table, facts.txns);
  for (const std::string& partition : facts.partitions) {
    const std::string directory = PartitionDirectory(facts.table.location, partition);
    const auto scan = table::Scan::Open(fs, directory, facts.write_ids, visibility, options);
    SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(scan.status(), directory));
    SKEP_RETURN_IF_ERROR(visit(**scan));
  }
  return absl::OkStatus();
}

absl::Status CheckFilesMatch(fs::FileSystem& fs,
                             const duties::TableFacts& facts,
                             ColumnMatching matching,
                             const std::string& advice) {
  const TableRow& row = facts.table;
  SKEP_ASSIGN_OR_RETURN(const auto format, format::MakeDataFormat(fs, row.format, row.properties));
  const auto columns_of =
      [&](const table::SourceFile& file) -> absl::StatusOr<std::vector<Column>> {
    if (file.tail != nullptr) return table::ColumnsOfTail(*file.tail);
    SKEP_ASSIGN_OR_RETURN(const auto reader, format->OpenReader(file.path, row.schema.columns));
    return reader->columns();
  };
  return ForEachScan(fs, facts, [&](const table::Scan& scan) -> absl::Status {
    for (const table::ScanPiece& piece : scan.pieces()) {
      SKEP_ASSIGN_OR_RETURN(const std::vector<Column> stored, columns_of(piece.file));
      const std::string harm = HarmOfMatching(row, stored, matching);
      if (harm.empty()) continue;
      return table::CannotAlter(
          row.name,
          fmt::format("older files rely on how its columns are matched: in {}, {}. {}",
                      Printable(piece.file.path),
                      harm,
                      advice));
    }
    return absl::OkStatus();
  });
}

absl::Status CheckDelimitersFit(fs::FileSystem& fs,
                                const duties::TableFacts& facts,
                                const Properties& properties) {
  const TableRow& row = facts.table;
  return ForEachScan(fs, facts, [&](const table::Scan& scan) -> absl::Status {
    for (const table::ScanPiece& piece : scan.pieces()) {
      SKEP_ASSIGN_OR_RETURN(const std::string harm,
                            table::HarmOfDelimiters(fs, row, piece.file.path, properties));
      if (harm.empty()) continue;
      return table::CannotAlter(
          row.name,
          fmt::format("its files rely on its delimiters and row format: in {}, {}. Copy the rows "
                      "to a table with the new ones. Only if the table shows wrong values now, set "
                      "'{}' = 'true' in the same statement",
                      Printable(piece.file.path),
                      harm,
                      kForceMatchingProperty));
    }
    return absl::OkStatus();
  });
}

absl::Status CheckRowsFitBuckets(fs::FileSystem& fs,
                                 const duties::TableFacts& facts,
                                 const Properties& properties) {
  const TableRow& row = facts.table;
  SKEP_ASSIGN_OR_RETURN(const table::ScanOptions options, table::ScanOptionsFor(row));
  SKEP_ASSIGN_OR_RETURN(const auto hash, table::BucketHash::Make(row.schema, properties));
  const auto former = table::BucketHash::Make(row.schema, row.properties).value_or(hash);
  return ForEachScan(fs, facts, [&](const table::Scan& scan) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(
        const std::string path,
        table::FindMisplacedRows(fs, scan, facts.write_ids, options, former, hash));
    if (path.empty()) return absl::OkStatus();
    return state::TableMayNot(row.name,
                              "change bucketing_version of",
                              "its rows lie in the buckets of the present one, as in " +
                                  Printable(path) + "; create another table and copy the rows");
  });
}

}  // namespace

bool TakeForcedMatching(Properties& set) {
  const bool forced = IsTrue(set, kForceMatchingProperty);
  std::erase_if(set, [](const auto& one) {
    return AsciiEqualsIgnoreCase(one.first, kForceMatchingProperty);
  });
  return forced;
}

FileChecks ChecksFor(const TableRow* table,
                     const Properties& set,
                     const std::vector<std::string>& unset) {
  if (table == nullptr || !IsTransactional(table->kind)) return {};
  const Properties after = PropertiesAfter(*table, set, unset);
  const FileFormat format = table->format;
  return {
      .matching = format != FileFormat::kText && format != FileFormat::kOther &&
                  ColumnMatchingOf(format, after) != ColumnMatchingOf(format, table->properties),
      .delimiters = ChangesDelimiters(format, table->properties, after),
      .buckets = state::ChangesBucketHash(*table, after)};
}

absl::Status RunIfFilesMatch(const Dependencies& dependencies,
                             Context& context,
                             const TableName& table,
                             const state::ChangeTable& change,
                             const FileChecks& checks,
                             StateCommand command,
                             std::function<void(Ticket&)> reply) {
  SKEP_ASSIGN_OR_RETURN(duties::TableFacts facts, duties::ReadTableFacts(context.state, table, ""));
  const Properties& set = change.set_properties;
  const std::vector<std::string>& unset = change.unset_properties;
  // A misspelled value would be judged as the default.
  SKEP_RETURN_IF_ERROR(
      state::WithProperties(facts.table, set, unset, change.writer(), change.buckets_checked)
          .status());
  const auto apply = [checked = facts.table,
                      checks,
                      was_written = !facts.write_ids.ids.open.empty(),
                      command = std::move(command)](
                         state::State& state, state::Now now, state::Unit& unit) {
    const TableRow* const row = state.catalog().FindTable(checked.name);
    if (row != nullptr && (row->id != checked.id || row->schema != checked.schema))
      return table::CannotAlter(checked.name, "another client has just altered it; try again");
    if (row != nullptr && (checks.buckets || checks.delimiters) &&
        (was_written || row->next_write_id != checked.next_write_id))
      return table::CannotAlter(
          checked.name,
          fmt::format("a writer uses its present {}; try again when it has ended",
                      checks.buckets ? "buckets" : "delimiters"));
    return command(state, now, unit);
  };
  const Properties after = PropertiesAfter(facts.table, set, unset);
  const std::string advice = fmt::format(
      "If the table shows the right values now, first {}. Only if it shows wrong ones, run {}",
      AdviceToRewrite(facts.table),
      StatementToForce(table, set, unset));
  LookThenRun(
      dependencies,
      context,
      [&fs = dependencies.fs, facts = std::move(facts), checks, after, advice] {
        if (checks.locate) checks.locate();
        if (checks.buckets) SKEP_RETURN_IF_ERROR(CheckRowsFitBuckets(fs, facts, after));
        if (checks.delimiters) SKEP_RETURN_IF_ERROR(CheckDelimitersFit(fs, facts, after));
        return checks.matching
                   ? CheckFilesMatch(fs, facts, ColumnMatchingOf(facts.table.format, after), advice)
                   : absl::OkStatus();
      },
      apply,
      std::move(reply));
  return absl::OkStatus();
}

}  // namespace skep::rpc
