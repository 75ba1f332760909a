#include "storage/table/writer.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/file_errors.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/partition_value.h"
#include "storage/model/storage_properties.h"
#include "storage/table/bucket_hash.h"
#include "storage/table/partition_values.h"
#include "storage/table/partition_writer.h"
#include "storage/table/plain_files.h"
#include "storage/table/row_filter.h"

namespace skep::table {
namespace {

constexpr size_t kMaxNameBytes = 255;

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
                  fmt::format("a transaction writes a table with at most {} statements (N-7): "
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

// Numbers of the rows that go to each partition, by its canonical name.
using Routes = std::map<std::string, std::vector<int64_t>>;

absl::Status CheckPartitionText(const Column& column, const std::string& text, int64_t row) {
  const bool fits = EscapePathComponent(text).size() + column.name.size() + 1 <= kMaxNameBytes;
  if (fits && IsValidUtf8(text)) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("row {}: the value of partition column `{}` {}",
                               row,
                               column.name,
                               fits ? "is not UTF-8" : "is too long for a directory name"),
                   {{"field", "rows"}, {"column", column.name}, {"row", std::to_string(row)}});
}

std::vector<int64_t> AllRows(const arrow::RecordBatch& rows) {
  std::vector<int64_t> indices(rows.num_rows());
  std::iota(indices.begin(), indices.end(), 0);
  return indices;
}

absl::StatusOr<Routes> Route(const arrow::RecordBatch& rows, const TableSchema& schema) {
  if (schema.partition_columns.empty()) return Routes{{"", AllRows(rows)}};
  Routes routes;
  const int first = static_cast<int>(schema.columns.size());
  for (int64_t row = 0; row < rows.num_rows(); ++row) {
    PartitionSpec spec;
    for (size_t i = 0; i < schema.partition_columns.size(); ++i) {
      const Column& column = schema.partition_columns[i];
      SKEP_ASSIGN_OR_RETURN(
          auto text, PartitionText(*rows.column(first + static_cast<int>(i)), row, column.type));
      if (text) SKEP_RETURN_IF_ERROR(CheckPartitionText(column, *text, row));
      spec.values.emplace_back(column.name, std::move(text));
    }
    routes[FormatPartition(spec)].push_back(row);
  }
  return routes;
}

orc::WriterOptions WithBudget(orc::WriterOptions options, orc::MemoryBudget* budget) {
  options.budget = budget;
  return options;
}

}  // namespace

StatementWriter::StatementWriter(fs::FileSystem& fs, WriteTarget target, orc::WriterOptions options)
    : fs_(fs),
      target_(std::move(target)),
      budget_(format::kWriteMemory),
      options_(WithBudget(std::move(options), &budget_)) {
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
  const absl::StatusOr<orc::WriterOptions> options = orc::WriterOptionsOf(target.properties);
  if (!options.ok()) return Annotate(options.status(), target.name.ToString());
  auto format = format::MakeDataFormat(fs, target.format, target.properties);
  if (!format.ok()) return Annotate(format.status(), target.name.ToString());
  std::unique_ptr<StatementWriter> writer(new StatementWriter(fs, std::move(target), *options));
  writer->format_ = *std::move(format);
  if (IsSorted(writer->target_.properties)) {
    const WriteTarget& sorted = writer->target_;
    writer->sort_ = SortOrder{sorted.schema.columns,
                              RowKeys::SortOrderOf(sorted.schema.columns, sorted.properties),
                              writer->format_.get()};
  }
  return writer;
}

absl::Status StatementWriter::Touch(const std::vector<std::string>& partitions) {
  std::vector<std::string> fresh;
  for (const std::string& partition : partitions) {
    std::string directory = DirectoryOf(partition);
    if (!touched_.contains(directory)) fresh.push_back(std::move(directory));
  }
  if (fresh.empty()) return absl::OkStatus();
  if (target_.declare_partitions && !target_.schema.partition_columns.empty()) {
    SKEP_RETURN_IF_ERROR(target_.declare_partitions(fresh));
  }
  const bool insert_only = target_.kind == TableKind::kInsertOnly;
  for (const std::string& partition : fresh) {
    touched_.insert(partition);
    if (writers_.contains(partition)) continue;
    const std::string directory =
        partition.empty() ? target_.location : fs::JoinPath(target_.location, partition);
    writers_[partition] = std::make_unique<PartitionWriter>(
        fs_,
        PartitionWriter::Spec{.directory = directory,
                              .columns = target_.schema.columns,
                              .orc = options_,
                              .write_id = target_.write_id,
                              .statement_id = target_.statement_id,
                              .overwrite = target_.overwrite,
                              .plain_format = insert_only ? format_.get() : nullptr,
                              .batch = target_.batch,
                              .sort = sort_ ? &*sort_ : nullptr});
  }
  return absl::OkStatus();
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

absl::Status StatementWriter::WriteRows(const std::string& partition,
                                        const std::shared_ptr<arrow::RecordBatch>& rows,
                                        const std::vector<int64_t>& indices,
                                        const std::vector<int32_t>& buckets) {
  if (sort_) SKEP_RETURN_IF_ERROR(Annotate(sort_->keys.status(), target_.name.ToString()));
  std::map<int32_t, std::vector<int64_t>> by_bucket;
  if (buckets.empty()) {
    by_bucket[0] = indices;
  } else {
    for (const int64_t row : indices) by_bucket[buckets[row]].push_back(row);
  }
  PartitionWriter& writer = *writers_[DirectoryOf(partition)];
  for (const auto& bucket : by_bucket) {
    SKEP_ASSIGN_OR_RETURN(const auto part, TakeRows(rows, bucket.second));
    SKEP_RETURN_IF_ERROR(format::RenumberRow(writer.Insert(part, bucket.first), [&](int64_t row) {
      return row >= 0 && row < std::ssize(bucket.second) ? bucket.second[row] : row;
    }));
    if (sort_) SKEP_RETURN_IF_ERROR(SpillIfFull(*part));
  }
  return absl::OkStatus();
}

absl::Status StatementWriter::SpillIfFull(const arrow::RecordBatch& added) {
  unsorted_bytes_ += RowSorter::MemoryToSort(added);
  if (unsorted_bytes_ < target_.sort_memory) return absl::OkStatus();
  unsorted_bytes_ = 0;
  for (const auto& [partition, writer] : writers_) SKEP_RETURN_IF_ERROR(writer->Spill());
  return absl::OkStatus();
}

absl::Status StatementWriter::Insert(const std::shared_ptr<arrow::RecordBatch>& rows) {
  std::vector<Column> columns = target_.schema.columns;
  const std::vector<Column>& keys = target_.schema.partition_columns;
  columns.insert(columns.end(), keys.begin(), keys.end());
  SKEP_RETURN_IF_ERROR(CheckRows(*rows, columns, target_));
  if (rows->num_rows() == 0) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::vector<int32_t> buckets, BucketsOf(*rows));
  SKEP_ASSIGN_OR_RETURN(const Routes routes, Route(*rows, target_.schema));
  std::vector<std::string> partitions;
  for (const auto& [partition, indices] : routes) partitions.push_back(partition);
  SKEP_RETURN_IF_ERROR(Touch(partitions));

  const int width = static_cast<int>(target_.schema.columns.size());
  std::vector<std::shared_ptr<arrow::Field>> fields(rows->schema()->fields().begin(),
                                                    rows->schema()->fields().begin() + width);
  std::vector<std::shared_ptr<arrow::Array>> arrays(rows->columns().begin(),
                                                    rows->columns().begin() + width);
  const auto stored = arrow::RecordBatch::Make(
      arrow::schema(std::move(fields)), rows->num_rows(), std::move(arrays));
  for (const auto& [partition, indices] : routes) {
    SKEP_RETURN_IF_ERROR(WriteRows(partition, stored, indices, buckets));
  }
  return absl::OkStatus();
}

absl::Status StatementWriter::InsertInto(const std::string& partition,
                                         const std::shared_ptr<arrow::RecordBatch>& rows) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  SKEP_RETURN_IF_ERROR(CheckRows(*rows, target_.schema.columns, target_));
  if (rows->num_rows() == 0) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::vector<int32_t> buckets, BucketsOf(*rows));
  SKEP_RETURN_IF_ERROR(Touch({partition}));
  return WriteRows(partition, rows, AllRows(*rows), buckets);
}

absl::Status StatementWriter::Truncate(const std::string& partition) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  return Touch({partition});
}

absl::Status StatementWriter::MarkDropped(const std::string& partition) {
  SKEP_RETURN_IF_ERROR(Truncate(partition));
  writers_[DirectoryOf(partition)]->MarkDropped();
  return absl::OkStatus();
}

absl::Status StatementWriter::VerifyLoaded(const std::string& path) {
  if (target_.format == FileFormat::kOther) return absl::OkStatus();
  const std::vector<Column>& columns = target_.schema.columns;
  SKEP_ASSIGN_OR_RETURN(
      PlainFileReader reader,
      PlainFileReader::Open(
          *format_, path, columns, columns, ColumnMatchingOf(target_.format, target_.properties)));
  if (const std::string extra = reader.FirstUnreadColumn(); !extra.empty()) {
    return Refuse(ErrorReason::kNotSupported,
                  target_,
                  fmt::format("{} has column `{}`, which the table lacks; use `skepctl ingest`",
                              Printable(path),
                              Printable(extra)));
  }
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr batch, reader.Next());
    if (batch == nullptr) return absl::OkStatus();
    loaded_rows_ += batch->num_rows();
  }
}

absl::Status StatementWriter::Load(const std::string& partition, const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  if (target_.schema.bucketing.bucketed() || sort_) {
    return Refuse(ErrorReason::kNotSupported,
                  target_,
                  "the rows of a bucketed or sorted table have to be placed one by one; use "
                  "`skepctl ingest`");
  }
  SKEP_RETURN_IF_ERROR(VerifyLoaded(path));
  SKEP_RETURN_IF_ERROR(Touch({partition}));
  return writers_[DirectoryOf(partition)]->Load(path);
}

absl::Status StatementWriter::Delete(const std::string& partition, const RowIds& victims) {
  SKEP_RETURN_IF_ERROR(CheckGivenPartition(partition));
  if (victims.bucket.size() != victims.size() || victims.row_id.size() != victims.size()) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "row ids come as three lists of one length",
                     {{"field", "row_id"}});
  }
  if (victims.size() == 0) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(Touch({partition}));
  return writers_[DirectoryOf(partition)]->Delete(victims);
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

absl::Status StatementWriter::SyncParents() const {
  // Deepest first: a directory's name is in its parent.
  std::set<std::pair<size_t, std::string>, std::greater<>> directories;
  for (const auto& [partition, writer] : writers_) {
    std::string path =
        partition.empty() ? target_.location : fs::JoinPath(target_.location, partition);
    for (; path.size() > target_.location.size(); path = fs::ParentPath(path)) {
      directories.emplace(path.size(), path);
    }
    directories.emplace(target_.location.size(), target_.location);
  }
  for (const auto& [length, path] : directories) SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(path));
  return absl::OkStatus();
}

absl::StatusOr<WriteSummary> StatementWriter::Flush() {
  WriteSummary summary;
  for (const std::string& partition : std::exchange(touched_, {})) {
    SKEP_RETURN_IF_ERROR(writers_[partition]->Flush(&summary));
    summary.partitions.push_back(partition);
  }
  if (std::exchange(synced_partitions_, writers_.size()) < writers_.size()) {
    SKEP_RETURN_IF_ERROR(SyncParents());
  }
  for (const std::string& partition : summary.partitions) writers_[partition]->Keep();
  return summary;
}

void StatementWriter::SetWriteId(WriteId write_id) {
  target_.write_id = write_id;
  for (const auto& [partition, writer] : writers_) writer->SetWriteId(write_id);
}

absl::StatusOr<WriteSummary> StatementWriter::Close() {
  WriteSummary summary{.inserted = loaded_rows_};
  for (const auto& [partition, writer] : writers_) {
    SKEP_RETURN_IF_ERROR(writer->Close(&summary));
    summary.partitions.push_back(partition);
  }
  SKEP_RETURN_IF_ERROR(SyncParents());
  for (const auto& [partition, writer] : writers_) writer->Keep();
  writers_.clear();
  return summary;
}

}  // namespace skep::table
