#include "storage/table/writer.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/task_runner.h"
#include "storage/base/text.h"
#include "storage/format/avro/table_schema.h"
#include "storage/format/file_errors.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/partition_values.h"
#include "storage/table/partition_writer.h"
#include "storage/table/plain_files.h"
#include "storage/table/row_filter.h"
#include "storage/table/rows/bucket_hash.h"
#include "storage/table/rows/trino_values.h"
#include "storage/table/trial_write.h"

namespace skep::table {
namespace {

// A file number is the index of the partition's writer times this, plus the bucket.
constexpr int64_t kFilesPerPartition = int64_t{1} << 32;
constexpr size_t kMaxCollectedFiles = 128;
constexpr ParallelLimit kSmallFiles{.threads = 8, .min_count = 16};

void AddCounts(const WriteSummary& part, WriteSummary* summary) {
  summary->inserted += part.inserted;
  summary->deleted += part.deleted;
  summary->files += part.files;
  summary->bytes += part.bytes;
}

absl::Status Refuse(ErrorReason reason, const WriteTarget& target, std::string_view why) {
  return MakeError(
      reason,
      fmt::format("{}: {}", target.name.ToString(), why),
      {{"table", target.name.ToString()}, {"operation", "write"}, {"what", std::string(why)}});
}

absl::Status CheckTarget(const WriteTarget& target) {
  if (target.kind == TableKind::kExternal) {
    return Refuse(ErrorReason::kOperationNotAllowed, target, "external tables are never written");
  }
  if (target.statement_id < 0 || target.statement_id >= acid::kMaxStatements) {
    return Refuse(ErrorReason::kOperationNotAllowed,
                  target,
                  fmt::format("a transaction writes a table with at most {} statements; "
                              "commit and continue in another",
                              acid::kMaxStatements));
  }
  if (target.write_id.value() <= 0) {
    return Refuse(ErrorReason::kInvalidRequest, target, "a write needs a write id above 0");
  }
  return absl::OkStatus();
}

absl::Status CheckRows(const arrow::RecordBatch& rows,
                       const std::vector<Column>& columns,
                       const WriteTarget& target) {
  const auto refuse = [&](const std::string& why) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("rows for {}: {}", target.name.ToString(), why),
                     {{"field", "rows"}, {"table", target.name.ToString()}});
  };
  if (rows.num_columns() != static_cast<int>(columns.size())) {
    return refuse(
        fmt::format("{} column(s) where {} are needed", rows.num_columns(), columns.size()));
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const auto& field = rows.schema()->field(static_cast<int>(i));
    if (field->name() != columns[i].name) {
      return refuse(fmt::format(
          "column {} is `{}`, not `{}`", i + 1, Printable(field->name()), columns[i].name));
    }
    if (!field->type()->Equals(*format::ArrowTypeOf(columns[i].type))) {
      return refuse(fmt::format("column `{}` is {}, not {}",
                                columns[i].name,
                                field->type()->ToString(),
                                columns[i].type.ToString()));
    }
  }
  return absl::OkStatus();
}

std::vector<int64_t> AllRows(const arrow::RecordBatch& rows) {
  std::vector<int64_t> indices(rows.num_rows());
  std::iota(indices.begin(), indices.end(), 0);
  return indices;
}

// Replaces the row of a value's error, which counts within TakeRows(rows, indices), by that of
// `rows`.
absl::Status WithOriginalRow(const absl::Status& status, const std::vector<int64_t>& indices) {
  return format::RenumberRow(status, [&](int64_t row) {
    return row >= 0 && row < std::ssize(indices) ? indices[row] : row;
  });
}

orc::WriterOptions WithResources(orc::WriterOptions options, orc::MemoryBudget* budget) {
  options.budget = budget;
  options.threads = static_cast<int>(AvailableCores());
  return options;
}

}  // namespace

StatementWriter::StatementWriter(fs::FileSystem& fs, WriteTarget target, orc::WriterOptions options)
    : fs_(fs),
      target_(std::move(target)),
      budget_(target_.file_memory),
      options_(WithResources(std::move(options), &budget_)) {
  for (const std::string& name : target_.partitions) {
    directories_[name] = name;
    directories_.try_emplace(NormalizePartitionName(name, target_.schema.partition_columns), name);
  }
}

std::string StatementWriter::DirectoryOf(const std::string& partition) const {
  const std::string normalized =
      NormalizePartitionName(partition, target_.schema.partition_columns);
  auto known = directories_.find(partition);
  if (known == directories_.end()) known = directories_.find(normalized);
  return known == directories_.end() ? normalized : known->second;
}

StatementWriter::~StatementWriter() = default;

absl::StatusOr<std::unique_ptr<StatementWriter>> StatementWriter::Open(fs::FileSystem& fs,
                                                                       WriteTarget target) {
  SKEP_RETURN_IF_ERROR(CheckTarget(target));
  if (target.trino.writes_int64_timestamps() &&
      PropertyIgnoreCase(target.properties, format::kParquetTimestampProperty).empty()) {
    target.properties[std::string(format::kParquetTimestampProperty)] = "int64";
  }
  const absl::StatusOr<orc::WriterOptions> options = orc::WriterOptionsOf(target.properties);
  if (!options.ok()) return Annotate(options.status(), target.name.ToString());
  std::unique_ptr<StatementWriter> writer(new StatementWriter(fs, std::move(target), *options));
  WriteTarget& own = writer->target_;
  auto format = format::MakeDataFormat(writer->fs_, own.format, own.properties, own.file_memory);
  if (!format.ok()) return Annotate(format.status(), own.name.ToString());
  // Trial writes have no filesystem from which to read avro.schema.url.
  if (IsSorted(own.properties) && format::HasOwnAvroSchema(own.properties)) {
    if (const auto schema = format::LoadAvroSchema(fs, own.properties, own.location); schema.ok())
      own.properties["avro.schema.literal"] = schema->json;
  }
  writer->format_ = *std::move(format);
  if (IsSorted(own.properties)) {
    writer->sort_keys_ = RowKeys::SortOrderOf(own.schema.columns, own.properties);
  }
  return writer;
}

size_t StatementWriter::Touch(const std::string& partition) {
  const std::string name = DirectoryOf(partition);
  if (touched_.insert(name).second) {
    undeclared_.push_back(name);
    unflushed_.insert(name);
  }
  const auto [entry, added] = writer_index_.try_emplace(name, writers_.size());
  if (added) {
    writers_.push_back(std::make_unique<PartitionWriter>(
        fs_,
        target_,
        options_,
        target_.kind == TableKind::kInsertOnly ? format_.get() : nullptr,
        PartitionDirectory(target_.location, name)));
  }
  return entry->second;
}

absl::Status StatementWriter::Declare() {
  const std::vector<std::string> partitions = std::exchange(undeclared_, {});
  const bool wanted = target_.declare_partitions && !target_.schema.partition_columns.empty();
  return wanted && !partitions.empty() ? target_.declare_partitions(partitions) : absl::OkStatus();
}

fs::SyncGroup::Scope StatementWriter::PostponeSyncs() {
  // Readers of a batch rely on the order of its syncs.
  return {target_.batch ? nullptr : syncs_.ForDirectories(writers_.size()), target_.location};
}

absl::Status StatementWriter::ForEachInParallel(size_t count,
                                                const std::function<absl::Status(size_t)>& work) {
  return ParallelFor(kManySyncs, count, [&](size_t i) {
    const auto scope = PostponeSyncs();
    return work(i);
  });
}

absl::Status StatementWriter::CheckGivenPartition(const std::string& partition) const {
  if (target_.schema.partition_columns.empty() && partition.empty()) return absl::OkStatus();
  absl::StatusOr<std::vector<PartitionValue>> values =
      PartitionValuesOf(partition, target_.schema.partition_columns);
  absl::Status status = values.status();
  for (size_t i = 0; status.ok() && i < values->size(); ++i) {
    status = RepeatPartitionValue((*values)[i], 1).status();
  }
  if (status.ok()) {
    SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(partition));
    if (FormatPartition(spec) == partition) return absl::OkStatus();
  }
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("\"{}\" is not a partition of {}{}{}",
                               Printable(partition),
                               target_.name.ToString(),
                               status.ok() ? "" : ": ",
                               MessageOf(status)),
                   {{"field", "partition"}, {"table", target_.name.ToString()}});
}

absl::StatusOr<std::vector<int32_t>> StatementWriter::BucketsOf(
    const arrow::RecordBatch& rows) const {
  if (!target_.schema.bucketing.bucketed()) return std::vector<int32_t>();
  const auto hash = BucketHash::Make(target_.schema, target_.properties);
  if (!hash.ok()) return Annotate(hash.status(), target_.name.ToString());
  return hash->BucketsOf(rows);
}

absl::StatusOr<StatementWriter::Routes> StatementWriter::Route(
    const arrow::RecordBatch& rows) const {
  const TableSchema& schema = target_.schema;
  if (schema.partition_columns.empty()) return Routes{{"", AllRows(rows)}};
  return RowsByPartition(rows, schema.partition_columns);
}

std::map<int64_t, std::vector<int64_t>> StatementWriter::RowsByFile(
    const Routes& routes, const std::vector<int32_t>& buckets) {
  std::map<int64_t, std::vector<int64_t>> by_file;
  for (const auto& [partition, indices] : routes) {
    const int64_t first_file = static_cast<int64_t>(Touch(partition)) * kFilesPerPartition;
    if (buckets.empty()) {
      std::vector<int64_t>& all = by_file[first_file];
      all.insert(all.end(), indices.begin(), indices.end());
    } else {
      for (const int64_t row : indices) by_file[first_file + buckets[row]].push_back(row);
    }
  }
  return by_file;
}

absl::Status StatementWriter::WriteRows(const std::shared_ptr<arrow::RecordBatch>& rows,
                                        const Routes& routes) {
  if (sort_keys_) SKEP_RETURN_IF_ERROR(Annotate(sort_keys_->status(), target_.name.ToString()));
  if (target_.trino.refuses_misread_values())
    SKEP_RETURN_IF_ERROR(CheckTrinoReadsValues(target_.format, *rows));
  SKEP_ASSIGN_OR_RETURN(const std::vector<int32_t> buckets, BucketsOf(*rows));
  std::vector<int64_t> deferred;
  std::vector<int64_t> deferred_files;
  const auto by_file = RowsByFile(routes, buckets);
  const auto scope = PostponeSyncs();
  for (const auto& [file, indices] : by_file) {
    PartitionWriter& writer = *writers_[file / kFilesPerPartition];
    const auto bucket = static_cast<int32_t>(file % kFilesPerPartition);
    if (!writer.IsOpen(bucket) && (sort_keys_ || open_files_ >= target_.max_open_files)) {
      deferred.insert(deferred.end(), indices.begin(), indices.end());
      deferred_files.resize(deferred.size(), file);
      waiting_.insert(file / kFilesPerPartition);
      continue;
    }
    if (!writer.IsOpen(bucket)) ++open_files_;
    // A batch's open file gets rows of this write id only after it is declared for it.
    if (!writer.IsOpen(bucket) || target_.batch) SKEP_RETURN_IF_ERROR(Declare());
    SKEP_ASSIGN_OR_RETURN(const auto part, TakeRows(rows, indices));
    SKEP_RETURN_IF_ERROR(WithOriginalRow(writer.Insert(part, bucket), indices));
  }
  if (deferred.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto part, TakeRows(rows, deferred));
  return WithOriginalRow(Defer(part, deferred_files), deferred);
}

absl::Status StatementWriter::Defer(const std::shared_ptr<arrow::RecordBatch>& rows,
                                    const std::vector<int64_t>& files) {
  SKEP_RETURN_IF_ERROR(
      TrialWrite(target_.format, target_.properties, target_.schema.columns, rows));
  if (sorter_ == nullptr) {
    // What a killed writer leaves in its delta or base is removed with that directory.
    PartitionWriter* const host = writers_[files.front() / kFilesPerPartition].get();
    const auto directory = [this, host]() -> absl::StatusOr<std::string> {
      SKEP_RETURN_IF_ERROR(Declare());
      return host->DataDirectory();
    };
    sorter_ = std::make_unique<RowSorter>(
        fs_,
        RowSorter::Options{.columns = target_.schema.columns,
                           .keys = sort_keys_ ? **sort_keys_ : RowKeys(),
                           .memory = target_.sort_memory,
                           .directory = directory});
  }
  return sorter_->Add(rows, files);
}

absl::Status StatementWriter::WriteDeferred(WriteSummary* summary) {
  SKEP_RETURN_IF_ERROR(Declare());
  if (sorter_ == nullptr) return absl::OkStatus();
  const std::vector<size_t> waiting(waiting_.begin(), waiting_.end());
  // Shared parents come first. A directory inherits its parent's owner, which is set after mkdir.
  std::set<std::string> parents;
  for (const size_t index : waiting) parents.insert(fs::ParentPath(writers_[index]->directory()));
  for (const std::string& parent : parents) {
    if (parent.size() > target_.location.size())
      SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(parent));
  }
  SKEP_RETURN_IF_ERROR(ForEachInParallel(
      waiting.size(), [&](size_t i) { return writers_[waiting[i]]->DataDirectory().status(); }));
  // Partitions whose rows come in one piece are collected, and written in parallel.
  const bool collects = target_.kind == TableKind::kFullAcid && !target_.batch &&
                        !target_.schema.bucketing.bucketed();
  std::vector<std::pair<PartitionWriter*, format::BatchPtr>> collected;
  const auto write_collected = [&] {
    std::vector<WriteSummary> parts(collected.size());
    absl::Status status = ParallelFor(kSmallFiles, parts.size(), [&](size_t i) {
      const auto scope = PostponeSyncs();
      return collected[i].first->WriteOnlyFile(collected[i].second, &parts[i]);
    });
    for (const WriteSummary& part : parts) AddCounts(part, summary);
    collected.clear();
    return status;
  };
  PartitionWriter* writer = nullptr;  // of the open file
  int32_t bucket = 0;
  const auto close = [&] {
    return writer ? std::exchange(writer, nullptr)->CloseBucket(bucket, summary) : absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(sorter_->Drain([&](int64_t file, const format::BatchPtr& rows) {
    PartitionWriter* const next = writers_[file / kFilesPerPartition].get();
    if (next != writer || file % kFilesPerPartition != bucket) SKEP_RETURN_IF_ERROR(close());
    bucket = static_cast<int32_t>(file % kFilesPerPartition);
    if (!collected.empty() && collected.back().first == next) {
      SKEP_RETURN_IF_ERROR(next->Insert(collected.back().second, bucket));
      collected.pop_back();
      SKEP_RETURN_IF_ERROR(write_collected());
    } else if (collects && writer == nullptr) {
      if (collected.size() == kMaxCollectedFiles) SKEP_RETURN_IF_ERROR(write_collected());
      collected.emplace_back(next, rows);
      return absl::OkStatus();
    }
    writer = next;
    return writer->Insert(rows, bucket);
  }));
  SKEP_RETURN_IF_ERROR(write_collected());
  return close();
}

absl::Status StatementWriter::Insert(const std::shared_ptr<arrow::RecordBatch>& rows) {
  SKEP_RETURN_IF_ERROR(CheckRows(*rows, AllColumns(target_.schema), target_));
  if (rows->num_rows() == 0) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const Routes routes, Route(*rows));

  const int width = static_cast<int>(target_.schema.columns.size());
  std::vector<std::shared_ptr<arrow::Field>> fields(rows->schema()->fields().begin(),
                                                    rows->schema()->fields().begin() + width);
  std::vector<std::shared_ptr<arrow::Array>> arrays(rows->columns().begin(),
                                                    rows->columns().begin() + width);
  const auto stored = arrow::RecordBatch::Make(
      arrow::schema(std::move(fields)), rows->num_rows(), std::move(arrays));
  return WriteRows(stored, routes);
}

absl::Status StatementWriter::InsertInto(const std::string& partition,
                                         const std::shared_ptr<arrow::RecordBatch>& rows) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  SKEP_RETURN_IF_ERROR(CheckRows(*rows, target_.schema.columns, target_));
  if (rows->num_rows() == 0) return absl::OkStatus();
  return WriteRows(rows, {{partition, AllRows(*rows)}});
}

absl::Status StatementWriter::Truncate(const std::string& partition) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  Touch(partition);
  return absl::OkStatus();
}

absl::Status StatementWriter::MarkDropped(const std::string& partition) {
  SKEP_RETURN_IF_ERROR(Truncate(partition));
  writers_[Touch(partition)]->MarkDropped();
  return absl::OkStatus();
}

absl::Status StatementWriter::Load(const std::string& partition,
                                   const std::string& path,
                                   const RowCheck& check,
                                   const Warnings& warn) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  if (target_.schema.bucketing.bucketed() || sort_keys_) {
    return Refuse(ErrorReason::kNotSupported,
                  target_,
                  "the rows of a bucketed or sorted table have to be placed one by one; use "
                  "`skepctl ingest`");
  }
  const bool may_be_unreadable = target_.format == FileFormat::kOther && !check;  // except by Hive
  const auto verify = [&](const format::BatchPtr& rows) {
    if (!may_be_unreadable) loaded_rows_ += rows->num_rows();
    return check ? check(rows) : absl::OkStatus();
  };
  absl::Status read = ReadWholeFile(
      fs_, path, target_.format, target_.properties, target_.schema.columns, verify, warn);
  if (!may_be_unreadable || ReasonOf(read) != ErrorReason::kNotSupported)
    SKEP_RETURN_IF_ERROR(read);
  PartitionWriter& writer = *writers_[Touch(partition)];
  SKEP_RETURN_IF_ERROR(Declare());
  return writer.Load(path);
}

absl::Status StatementWriter::Delete(const std::string& partition, const RowIds& victims) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  if (victims.bucket.size() != victims.size() || victims.row_id.size() != victims.size()) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "row ids come as three lists of one length",
                     {{"field", "row_id"}});
  }
  if (victims.size() == 0) return absl::OkStatus();
  return writers_[Touch(partition)]->Delete(victims);
}

absl::Status StatementWriter::Update(const std::string& partition,
                                     const RowIds& victims,
                                     const std::shared_ptr<arrow::RecordBatch>& rows) {
  if (rows->num_rows() != static_cast<int64_t>(victims.size())) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        fmt::format(
            "an update of {} row(s) was given {} new row(s)", victims.size(), rows->num_rows()),
        {{"field", "rows"}});
  }
  SKEP_RETURN_IF_ERROR(Delete(partition, victims));
  return InsertInto(partition, rows);
}

absl::Status StatementWriter::Adopt(const std::string& partition, StagedFile file) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  if (file.checksum) fs_.Note(file.path, {file.size, *file.checksum});
  writers_[Touch(partition)]->Adopt(std::move(file));
  return absl::OkStatus();
}

void StatementWriter::SetWriteId(WriteId write_id) {
  target_.write_id = write_id;
  touched_.clear();
}

absl::Status StatementWriter::SyncParents() {
  // Deepest first: a directory's name is in its parent.
  std::map<size_t, std::set<std::string>, std::greater<>> by_depth;
  for (const auto& writer : writers_) {
    std::string path = writer->directory();
    for (; path.size() > target_.location.size(); path = fs::ParentPath(path)) {
      by_depth[std::ranges::count(path, '/')].insert(path);
    }
    by_depth[0].insert(target_.location);
  }
  for (const auto& [depth, level] : by_depth) {
    const std::vector<std::string> paths(level.rbegin(), level.rend());
    SKEP_RETURN_IF_ERROR(
        ForEachInParallel(paths.size(), [&](size_t i) { return fs_.SyncDirectory(paths[i]); }));
  }
  return absl::OkStatus();
}

void StatementWriter::TakeWritten(const std::string& partition, WriteSummary* summary) {
  PartitionWriter& writer = *writers_[writer_index_[partition]];
  const FileSizes& files = summary->written[partition] = writer.TakeWritten();
  summary->checksums[partition] = fs_.ChecksumsOf(writer.directory(), files);
  summary->partitions.push_back(partition);
}

absl::StatusOr<WriteSummary> StatementWriter::Flush() {
  WriteSummary summary;
  SKEP_RETURN_IF_ERROR(WriteDeferred(&summary));
  for (const std::string& partition : std::exchange(unflushed_, {})) {
    SKEP_RETURN_IF_ERROR(writers_[writer_index_[partition]]->Flush(&summary));
    TakeWritten(partition, &summary);
  }
  if (std::exchange(synced_partitions_, writers_.size()) < writers_.size()) {
    SKEP_RETURN_IF_ERROR(SyncParents());
  }
  for (const std::string& partition : summary.partitions)
    writers_[writer_index_[partition]]->Keep();
  return summary;
}

absl::StatusOr<WriteSummary> StatementWriter::Close() {
  WriteSummary summary{.inserted = loaded_rows_};
  const auto scope = PostponeSyncs();
  SKEP_RETURN_IF_ERROR(WriteDeferred(&summary));
  for (const auto& writer : writers_) SKEP_RETURN_IF_ERROR(writer->CloseBuckets(&summary));
  std::vector<WriteSummary> parts(writers_.size());
  SKEP_RETURN_IF_ERROR(
      ForEachInParallel(writers_.size(), [&](size_t i) { return writers_[i]->Close(&parts[i]); }));
  SKEP_RETURN_IF_ERROR(syncs_.Sync());
  SKEP_RETURN_IF_ERROR(
      ForEachInParallel(writers_.size(), [&](size_t i) { return writers_[i]->SealDirectories(); }));
  for (const auto& [partition, index] : writer_index_) {
    AddCounts(parts[index], &summary);
    TakeWritten(partition, &summary);
  }
  SKEP_RETURN_IF_ERROR(SyncParents());
  SKEP_RETURN_IF_ERROR(syncs_.Sync());
  for (const auto& writer : writers_) writer->Keep();
  writers_.clear();
  return summary;
}

}  // namespace skep::table
