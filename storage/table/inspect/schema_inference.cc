#include "storage/table/inspect/schema_inference.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/table/column_mapping.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

std::string DescribeColumns(const std::vector<Column>& columns) {
  return Printable(ColumnsText(columns));
}

absl::StatusOr<ColumnMapping> MapWholeFile(const FileSchema& file,
                                           const std::vector<Column>& columns,
                                           ColumnMatching matching) {
  SKEP_ASSIGN_OR_RETURN(ColumnMapping mapping,
                        ColumnMapping::Make(file.columns, columns, columns, file.path, matching));
  const auto unread = std::ranges::find_if(file.columns, [&](const Column& column) {
    return std::ranges::count(mapping.file_names(), column.name) == 0;
  });
  if (unread == file.columns.end()) return mapping;
  const std::string& extra = unread->name;
  return MakeError(
      ErrorReason::kNotSupported,
      fmt::format(
          "{} has column `{}`, which the table's definition lacks; check that the DDL is current",
          Printable(file.path),
          Printable(extra)),
      {{"path", file.path}, {"column", extra}, {"what", "schema evolution"}});
}

absl::Status NotInsertOnlyError(const std::string& path, std::string_view evidence) {
  return MalformedError(path,
                        fmt::format("{}, but the table's definition says insert-only; check "
                                    "that the DDL belongs to this directory",
                                    evidence));
}

}  // namespace

absl::Status NeedsDdlError(const std::string& path, std::string_view problem) {
  return MakeError(ErrorReason::kNotSupported,
                   fmt::format("{} {}; give the table's definition with --ddl FILE (the output of "
                               "Hive's SHOW CREATE TABLE)",
                               Printable(path),
                               problem),
                   {{"path", path}, {"what", "a table without a definition"}});
}

void SchemaInference::Evidence::Add(const std::map<int32_t, BucketSources>& sources) {
  for (const auto& [bucket, files] : sources) {
    for (const SourceFile& file : files.inserts) Add(file);
    for (const SourceFile& file : files.deletes) Add(file);
  }
}

void SchemaInference::Evidence::Add(const SourceFile& file) {
  std::vector<Column> columns = ColumnsOfTail(*file.tail);
  const bool loaded = file.synthetic && file.dir;
  if (loaded && loaded_file.empty()) loaded_file = file.path;
  if (!file.synthetic) {
    has_acid_file = true;
    acid_width = std::max(acid_width, columns.size());
  }
  const bool inserts = !file.dir || file.dir->kind != acid::DirKind::kDeleteDelta;
  const auto file_rank = std::make_tuple(
      file.dir ? file.dir->max_write_id : acid::kOldestBase, inserts, columns.size());
  if (columns.empty() || (newest && file_rank <= rank)) return;
  rank = file_rank;
  newest = FileSchema{file.path, std::move(columns)};
  newest_is_loaded = loaded;
}

SchemaInference::SchemaInference(fs::FileSystem& fs, std::string table_dir)
    : fs_(fs), table_dir_(std::move(table_dir)) {}

void SchemaInference::Add(const std::string& dir, const std::map<int32_t, BucketSources>& sources) {
  dirs_.push_back(dir);
  live_.Add(sources);
  for (const auto& [bucket, files] : sources) {
    for (const SourceFile& file : files.inserts) {
      std::vector<Column> columns = ColumnsOfTail(*file.tail);
      if (std::ranges::count(schemas_, columns, &FileSchema::columns) > 0) continue;
      schemas_.push_back({file.path, std::move(columns)});
    }
  }
}

absl::StatusOr<SchemaInference::Evidence> SchemaInference::ExamineAllDirectories() const {
  Evidence all = live_;
  for (const std::string& dir : dirs_) {
    SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, ListDirectory(fs_, dir));
    std::vector<acid::Selection> parts(1);
    parts.front().originals = listing.originals;
    for (const acid::AcidDir& one : listing.dirs) parts.emplace_back().deltas = {one};
    for (const acid::Selection& part : parts) {
      const auto sources = CollectSources(fs_, dir, part);
      if (sources.ok()) all.Add(*sources);  // a directory that no scan reads may be damaged
    }
  }
  return all;
}

absl::StatusOr<FileSchema> SchemaInference::Infer() const {
  Evidence all = live_;
  if (!live_.newest || (!live_.has_acid_file && !live_.loaded_file.empty())) {
    SKEP_ASSIGN_OR_RETURN(all, ExamineAllDirectories());
  }
  if (!all.newest)
    return NeedsDdlError(table_dir_, "has no ORC data file to take the columns from");
  if (!all.has_acid_file && !all.loaded_file.empty()) {
    return NeedsDdlError(
        all.loaded_file,
        "holds plain rows and no file holds ACID events, so the table may be insert-only");
  }
  const Evidence& source = live_.newest ? live_ : all;
  FileSchema newest = *source.newest;
  for (const FileSchema& file : schemas_) {
    if (!source.newest_is_loaded && file.columns.size() == newest.columns.size() &&
        ColumnNamingOf(file.columns) > ColumnNamingOf(newest.columns))
      newest = file;
  }
  for (const FileSchema& file : schemas_) {
    const auto mapping = MapWholeFile(file, newest.columns, ColumnMatching::kUnambiguous);
    if (mapping.ok() && !mapping->evolved()) continue;
    if (file.columns == newest.columns) return mapping.status();
    return NeedsDdlError(file.path,
                         fmt::format("has the columns ({}) but {} has ({})",
                                     DescribeColumns(file.columns),
                                     Printable(newest.path),
                                     DescribeColumns(newest.columns)));
  }
  // LOAD DATA does not check a file against the table.
  if (source.newest_is_loaded && all.acid_width > 0 && newest.columns.size() != all.acid_width) {
    return NeedsDdlError(
        newest.path,
        fmt::format(
            "was loaded with the columns ({}), which differ from those of the table's ACID files",
            DescribeColumns(newest.columns)));
  }
  FileSchema inferred = newest;
  for (const FileSchema& file : schemas_) {
    for (size_t i = 0; i < std::min(file.columns.size(), inferred.columns.size()); ++i) {
      HiveType& type = inferred.columns[i].type;
      type = WithCapitalsOf(std::move(type), file.columns[i].type);
    }
  }
  return inferred;
}

absl::Status SchemaInference::CheckColumns(const std::vector<Column>& columns,
                                           const Properties& properties) const {
  const ColumnMatching matching = ColumnMatchingOf(FileFormat::kOrc, properties);
  for (const FileSchema& file : schemas_) {
    SKEP_RETURN_IF_ERROR(MapWholeFile(file, columns, matching).status());
  }
  return absl::OkStatus();
}

absl::Status CheckInsertOnly(fs::FileSystem& fs,
                             const std::string& dir,
                             const acid::Listing& listing) {
  for (const acid::AcidDir& one : listing.dirs) {
    const std::string path = fs::JoinPath(dir, one.name.name);
    if (one.name.kind == acid::DirKind::kDeleteDelta)
      return NotInsertOnlyError(path, "is a delete delta");
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> files, ListVisibleFiles(fs, path));
    for (const std::string& relative : files) {
      const std::string file = fs::JoinPath(path, relative);
      if (acid::ParseFileName(fs::BaseName(file)).kind == acid::FileKind::kFlushLength) {
        return NotInsertOnlyError(file, "belongs to a full-ACID streaming write");
      }
      // Any format is allowed, so a file that does not open as ORC proves nothing.
      const auto tail = ReadFileTail(fs, file, std::nullopt);
      if (!tail.ok() || *tail == nullptr) continue;
      if (orc::HasAcidSchema(**tail)) return NotInsertOnlyError(file, "holds full-ACID events");
      break;  // the files of one directory have one format
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::table
