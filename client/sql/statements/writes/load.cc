// LOAD DATA.

#include <algorithm>

#include <arrow/record_batch.h>

#include "client/ingest/load_doubts.h"
#include "client/sql/statements/external/external_files.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/writes/landed_files.h"
#include "client/sql/statements/writes/table_output.h"
#include "client/sql/statements/writes/write_locks.h"
#include "client/table/table_partitions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_files.h"
#include "storage/fs/glob.h"
#include "storage/fs/location.h"
#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/foreign_logs.h"
#include "storage/table/plain_files.h"
#include "storage/table/sources.h"

namespace skep::sql {
namespace {

// A file, or the visible files of a directory. With `nested`, also those of directories inside it.
absl::StatusOr<std::vector<std::string>> FilesAt(const Environment& environment,
                                                 const std::string& path,
                                                 bool nested) {
  const absl::StatusOr<fs::FileInfo> info = environment.fs.Stat(path);
  if (absl::IsNotFound(info.status()))
    return MakeError(ErrorReason::kInvalidRequest, path + " does not exist");
  SKEP_RETURN_IF_ERROR(info.status());
  if (info->kind != fs::EntryKind::kDirectory) return std::vector{path};
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries,
                        VisibleEntries(environment.fs, path));
  std::vector<std::string> files;
  for (const auto& [name, kind, size] : entries) {
    if (kind == fs::EntryKind::kDirectory && nested && name.find('=') == std::string::npos) {
      SKEP_ASSIGN_OR_RETURN(const auto inner,
                            FilesAt(environment, fs::JoinPath(path, name), nested));
      files.insert(files.end(), inner.begin(), inner.end());
      continue;
    }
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
                                                     const std::string& given,
                                                     bool nested) {
  const std::string pattern =
      fs::AbsoluteLocation(environment.working_directory, given.empty() ? "." : given);
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> paths,
                        fs::ExpandPattern(environment.fs, pattern));
  if (paths.empty()) return FilesAt(environment, pattern, nested);
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> found, FilesAt(environment, path, nested));
    files.insert(files.end(), found.begin(), found.end());
  }
  return files;
}

struct LoadTarget {
  client::TableInfo table;               // with the format of the partition
  std::optional<std::string> partition;  // unset: each row has its partition values
  std::optional<PartitionStorage> given_format;

  std::vector<Column> FileColumns() const {
    return partition ? table.schema.columns : AllColumns(table.schema);
  }
  bool places_rows() const {
    return !partition || table.schema.bucketing.bucketed() || IsSorted(table.properties);
  }
};

// [INPUTFORMAT 'class' SERDE 'class']
std::optional<PartitionStorage> TakeInputFormat(Parser& parser) {
  const size_t offset = parser.offset();
  if (!parser.Try("INPUTFORMAT")) return std::nullopt;
  const std::string input = parser.TakeString("the input format's class");
  parser.Expect("SERDE");
  const std::string serde = parser.TakeString("the SerDe's class");
  const FileFormat format = FormatOfClasses(input, serde);
  if (format == FileFormat::kOther && !IsOtherText(input, serde) &&
      HadoopFormatOf(input, serde) == HadoopFormat::kNone)
    parser.Fail(
        offset,
        "Skep reads ORC, Parquet, Avro, text, SequenceFile and RCFile, with Hive's own SerDes",
        ErrorReason::kNotSupported);
  return PartitionStorage{
      "",
      format,
      {{std::string(kSerdeProperty), serde}, {std::string(kInputFormatProperty), input}}};
}

// The file's format if that is certain and not the table's. Text is known by Hive's own delimiter,
// once for each column after the first.
absl::StatusOr<std::optional<FileFormat>> OtherFormatOf(fs::FileSystem& fs,
                                                        const std::string& file,
                                                        const LoadTarget& load) {
  SKEP_ASSIGN_OR_RETURN(const std::string head, format::ReadFileHead(fs, file));
  const FileFormat found = format::DetectFormat(head);
  if (found == load.table.format || found == FileFormat::kOther ||
      load.table.format == FileFormat::kOther)
    return std::nullopt;
  const int64_t delimiters = std::ranges::count(head.substr(0, head.find('\n')), '\x01');
  const bool fits = delimiters > 0 && delimiters + 1 == std::ssize(load.FileColumns()) &&
                    IsValidUtf8(head.substr(0, head.find('\n')));
  return found != FileFormat::kText || fits ? std::optional(found) : std::nullopt;
}

absl::Status LoadFile(Context& context,
                      const LoadTarget& load,
                      const std::string& file,
                      client::Statement& writer,
                      bool rewrite) {
  fs::FileSystem& fs = context.environment.fs;
  if (!rewrite) return writer.Load(*load.partition, file, context.environment.warn);
  std::optional<PartitionStorage> stored = load.given_format;
  if (!stored) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<FileFormat> other, OtherFormatOf(fs, file, load));
    stored = PartitionStorage{.format = other};
  }
  // The table's delimiters apply to text, whatever its SerDe.
  client::TableInfo as = load.table;
  if (stored->format && *stored->format != as.format)
    as = client::AsStoredIn(as, {.format = stored->format});
  for (const auto& [key, value] : stored->properties) as.properties[key] = value;
  const auto insert = [&](const format::BatchPtr& rows) {
    if (context.interrupted) return absl::CancelledError("interrupted");
    return Annotate(
        load.partition ? writer.InsertInto(*load.partition, *rows) : writer.Insert(*rows),
        Printable(file));
  };
  return table::ReadWholeFile(
      fs, file, as.format, as.properties, load.FileColumns(), insert, context.environment.warn);
}

absl::Status LoadFiles(Context& context,
                       const LoadTarget& load,
                       const std::vector<std::string>& files,
                       TableOutput& output) {
  client::Statement& writer = output.statement();
  table::ForeignLogFinder logs(context.environment.fs);
  for (const std::string& file : files) SKEP_RETURN_IF_ERROR(logs.CheckFile(file));
  // One statement cannot both copy files and write rows.
  bool rewrite = load.places_rows() || load.given_format;
  for (size_t i = 0; i < files.size() && !rewrite; ++i) {
    SKEP_ASSIGN_OR_RETURN(const auto other, OtherFormatOf(context.environment.fs, files[i], load));
    rewrite = other.has_value();
  }
  ingest::LoadDoubts doubts(context.environment.fs, load.FileColumns(), load.table.properties);
  for (const std::string& file : files) {
    if (context.interrupted) return absl::CancelledError("interrupted");
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> found, doubts.Check(file));
    for (const std::string& doubt : found) context.environment.warn(doubt);
    const absl::Status loaded = LoadFile(context, load, file, writer, rewrite);
    if (ReasonOf(loaded) == ErrorReason::kCorruptFile) {
      std::string problem = MessageOf(loaded);
      if (problem.ends_with('.')) problem.pop_back();
      return MakeError(ErrorReason::kInvalidRequest,
                       problem +
                           "; name the format with INPUTFORMAT and SERDE, or use `skepctl ingest` "
                           "for CSV and JSON");
    }
    SKEP_RETURN_IF_ERROR(loaded);
  }
  return absl::OkStatus();
}

// Anyone may remove an external table's files, or point it at another directory.
absl::StatusOr<bool> HasLostItsFiles(const Context& context,
                                     const client::TableInfo& table,
                                     std::string_view partition) {
  if (table.kind != TableKind::kExternal || partition == kUnnamedPartitions) return false;
  std::string directory = PartitionDirectory(table.location, std::string(partition));
  SKEP_ASSIGN_OR_RETURN(const auto stored, context.MatchStoredPartitions(table, {}));
  for (const StoredPartition& one : stored) {
    if (NormalizePartitionName(one.name, table.schema.partition_columns) == partition)
      directory = PartitionDirectory(table.location, one.name, one.storage);
  }
  if (absl::IsNotFound(context.environment.fs.Stat(directory).status())) return true;
  SKEP_ASSIGN_OR_RETURN(const auto files,
                        table::ListVisibleFiles(context.environment.fs, directory));
  return files.empty();
}

absl::Status LoadOnce(Context& context,
                      const LoadTarget& load,
                      const std::vector<std::string>& files,
                      bool overwrites,
                      TableOutput& output) {
  const auto is_replaced = [&](std::string_view partition) {
    // A load that names no partition puts a file's rows into the same ones again.
    return (overwrites && (!load.partition || *load.partition == partition)) ||
           HasLostItsFiles(context, load.table, partition).value_or(false);
  };
  LandedFiles landed(context, load.table);
  for (const std::string& file : files) SKEP_RETURN_IF_ERROR(landed.Add(file, is_replaced));
  SKEP_RETURN_IF_ERROR(LoadFiles(context, load, files, output));
  SKEP_ASSIGN_OR_RETURN(const client::WriteResult written, output.Finish());
  return landed.Finish(output.statement().write().write_id, written.partitions);
}

absl::StatusOr<client::TableInfo> LockForLoad(Context& context, Written written, bool local) {
  if (!local) {
    // An external table has the files before the commit could find that another load had them too.
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo found, context.FinishWithTable(written.table));
    if (found.kind == TableKind::kExternal) written.overwrites = written.whole_table = true;
  }
  return LockTable(context, written);
}

}  // namespace

absl::Status LoadData(Context& context) {
  Parser& parser = context.parser;
  const bool local = parser.Try("LOCAL");
  parser.Expect("INPATH");
  const size_t path_offset = parser.offset();
  const std::string path = parser.TakeString("a path in quotes");
  const bool overwrite = parser.Try("OVERWRITE");
  parser.Expect("INTO TABLE");
  const Name name = parser.TakeName();
  const std::vector<PartitionTerm> terms = parser.TakePartition();
  LoadTarget load{.given_format = TakeInputFormat(parser)};
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table,
                        LockForLoad(context, {name, overwrite, terms}, local));
  load.table = table;
  SKEP_ASSIGN_OR_RETURN(load.partition, context.NamePartition(table, terms));
  if (!load.partition && !terms.empty()) {
    return parser.ErrorAt(name.offset,
                          "LOAD DATA needs a value for each partition column; without PARTITION it "
                          "takes them from the rows");
  }
  const auto files = FilesToLoad(context.environment, path, /*nested=*/!load.partition);
  if (!files.ok()) return context.At(path_offset, files.status());
  const auto kind = overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
  SKEP_ASSIGN_OR_RETURN(const auto output, TableOutput::Open(context, table, kind, load.partition));
  // Only now is a new table sure to have its directory.
  if (load.partition && table.kind == TableKind::kExternal) {
    SKEP_ASSIGN_OR_RETURN(const auto existing, context.MatchStoredPartitions(table, terms));
    if (!existing.empty()) load.table = client::AsStoredIn(table, existing[0].storage);
  }
  context.message = Counted(std::ssize(*files), "file") + " loaded";
  if (!local) return LoadOnce(context, load, *files, overwrite, *output);
  SKEP_RETURN_IF_ERROR(LoadFiles(context, load, *files, *output));
  return output->Finish().status();
}

}  // namespace skep::sql
