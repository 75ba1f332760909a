// LOAD DATA and TRUNCATE: writes that run no query.

#include "client/sql/statements/execution.h"
#include "client/sql/statements/statements.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/glob.h"
#include "storage/fs/location.h"

namespace skep::sql {
namespace {

// A file, or the visible files of a directory.
absl::StatusOr<std::vector<std::string>> FilesAt(const Environment& environment,
                                                 const std::string& path) {
  const absl::StatusOr<fs::FileInfo> info = environment.fs.Stat(path);
  if (absl::IsNotFound(info.status()))
    return MakeError(ErrorReason::kInvalidRequest, path + " does not exist");
  SKEP_RETURN_IF_ERROR(info.status());
  if (info->kind != fs::EntryKind::kDirectory) return std::vector{path};
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, environment.fs.List(path));
  std::vector<std::string> files;
  for (const auto& [name, kind] : entries) {
    if (name.starts_with('.') || name.starts_with('_')) continue;
    if (kind == fs::EntryKind::kDirectory) {
      return MakeError(ErrorReason::kInvalidRequest,
                       fs::JoinPath(path, name) + " is a directory; load each directory by itself");
    }
    files.push_back(fs::JoinPath(path, name));
  }
  if (files.empty()) return MakeError(ErrorReason::kInvalidRequest, path + " has no files");
  return files;
}

absl::StatusOr<std::vector<std::string>> FilesToLoad(const Environment& environment,
                                                     const std::string& given) {
  const std::string pattern =
      fs::AbsoluteLocation(environment.working_directory, given.empty() ? "." : given);
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> paths,
                        fs::ExpandPattern(environment.fs, pattern));
  if (paths.empty()) return FilesAt(environment, pattern);
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> found, FilesAt(environment, path));
    files.insert(files.end(), found.begin(), found.end());
  }
  return files;
}

absl::Status LoadFiles(Context& context,
                       const TableName& table,
                       const std::string& partition,
                       const std::vector<std::string>& files,
                       bool overwrite) {
  const auto kind = overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
  SKEP_ASSIGN_OR_RETURN(const auto writer, OpenWriter(context, table, kind));
  for (const std::string& file : files) {
    if (context.interrupted) return absl::CancelledError("interrupted");
    const absl::Status loaded = writer->Load(partition, file);
    if (ReasonOf(loaded) == ErrorReason::kCorruptFile) {
      return MakeError(ErrorReason::kInvalidRequest,
                       MessageOf(loaded) +
                           "; LOAD DATA takes files in the table's format, and `skepctl ingest` "
                           "converts others");
    }
    SKEP_RETURN_IF_ERROR(loaded);
  }
  context.message = Counted(std::ssize(files), "file") + " loaded";
  return writer->Finish().status();
}

}  // namespace

absl::Status LoadData(Context& context) {
  Parser& parser = context.parser;
  parser.Try("LOCAL");
  parser.Expect("INPATH");
  const size_t path_offset = parser.offset();
  const std::string path = parser.TakeString("a path in quotes");
  const bool overwrite = parser.Try("OVERWRITE");
  parser.Expect("INTO TABLE");
  const Name name = parser.TakeName();
  const std::vector<PartitionTerm> terms = parser.TakePartition();
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, LockTable(context, name, overwrite));
  SKEP_ASSIGN_OR_RETURN(const std::optional<std::string> partition,
                        context.NamePartition(table, terms));
  if (!partition) {
    return parser.ErrorAt(name.offset,
                          "LOAD DATA needs a value for each partition column; `skepctl ingest` "
                          "takes them from the rows");
  }
  const auto files = FilesToLoad(context.environment, path);
  if (!files.ok()) return context.At(path_offset, files.status());
  return LoadFiles(context, table.name, *partition, *files, overwrite);
}

absl::Status Truncate(Context& context) {
  Parser& parser = context.parser;
  parser.Try("TABLE");
  const Name name = parser.TakeName();
  const std::vector<PartitionTerm> terms = parser.TakePartitionFilter();
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table,
                        LockTable(context, name, /*changes_rows=*/true));
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> partitions,
                        context.MatchPartitions(table, terms));
  if (partitions.empty() && !terms.empty()) return context.NoSuchPartition(terms);
  SKEP_ASSIGN_OR_RETURN(const auto writer,
                        OpenWriter(context, table.name, client::WriteKind::kOverwrite));
  for (const std::string& partition : partitions) SKEP_RETURN_IF_ERROR(writer->Truncate(partition));
  context.message =
      "truncated " +
      (table.partitioned() ? Counted(std::ssize(partitions), "partition") : table.name.ToString());
  return writer->Finish().status();
}

}  // namespace skep::sql
