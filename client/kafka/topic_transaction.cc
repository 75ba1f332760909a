#include "client/kafka/topic_transaction.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/byte_size.h>
#include <fmt/format.h>

#include "client/kafka/keyed_changes.h"
#include "client/session/definitions.h"
#include "client/table/row_locks.h"
#include "client/table/snapshot_scan.h"
#include "skep/merge.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/remote/uri_file_system.h"

namespace skep::kafka {
namespace {

using format::BatchPtr;

constexpr char kAgent[] = "skepctl ingest --kafka";
// A killed ingest holds its locks until the lease ends, and loses little by a short one.
constexpr std::chrono::seconds kLease{15};

std::vector<Column> RejectColumns() {
  return {{"topic", {TypeKind::kString}},
          {"kafka_partition", {TypeKind::kInt}},
          {"kafka_offset", {TypeKind::kBigint}},
          {"kafka_time", {TypeKind::kTimestamp}},
          {"message_key", {TypeKind::kBinary}},
          {"message_value", {TypeKind::kBinary}},
          {"error", {TypeKind::kString}}};
}

}  // namespace

absl::Status NoteRejectTable(client::Session& session,
                             const TableName& table,
                             const TableName& rejects) {
  const std::string name = rejects.ToString();
  return client::SetAttachment(session, table, kRejectTableAttachment + name, name);
}

absl::Status PrepareRejectTable(client::Session& session, const TableName& name, bool dry_run) {
  client::TableSpec spec{.name = name};
  for (const Column& column : RejectColumns())
    spec.columns.push_back({column.name, column.type.ToString(), ""});
  absl::StatusOr<client::TableDescription> table = session.GetTable(name);
  if (ReasonOf(table.status()) == ErrorReason::kNoSuchTable) {
    if (dry_run) return absl::OkStatus();
    table = session.CreateTable(spec);
  }
  SKEP_RETURN_IF_ERROR(table.status());
  for (const client::ColumnSpec& wanted : spec.columns) {
    const auto found = std::ranges::find(table->columns, wanted.name, &client::ColumnSpec::name);
    const bool fits = found != table->columns.end() && found->type == wanted.type;
    if (fits && table->partition_columns.empty()) continue;
    return SetupError(fmt::format(
        "--reject-table: {} needs the column `{}` {} and no partitions; name a new table, and it "
        "is created",
        name.ToString(),
        wanted.name,
        wanted.type));
  }
  return absl::OkStatus();
}

TopicTransaction::TopicTransaction(client::Session& session,
                                   const TopicOptions& options,
                                   const client::TableDescription& description,
                                   const ingest::Target& table,
                                   bool thorough)
    : session_(session),
      options_(options),
      table_(table),
      check_(session, options, description, table, thorough),
      rejected_(RejectColumns()) {}

absl::Status TopicTransaction::Begin() {
  if (transaction_ != nullptr) return absl::OkStatus();
  client::BeginOptions begin{.agent = kAgent, .lease = kLease, .single_statement = true};
  // After a conflict with an overwrite, the messages are read again.
  const bool by_partition = merged_.empty() && table_.columns.size() > table_.data_columns;
  if (!merged_.empty()) {
    begin.locks = {client::RowChangeLock(options_.table)};
    begin.lock_options = options_.merge->lock;
  } else if (by_partition) {
    begin.locks = {{options_.table.database, options_.table.table}};  // keeps the definition
  }
  SKEP_ASSIGN_OR_RETURN(transaction_, session_.Begin(begin));
  if (by_partition) {
    transaction_->core()->LockByPartition(options_.table,
                                          client::TransactionCore::PartitionLocks::kForAppends);
  }
  return absl::OkStatus();
}

absl::Status TopicTransaction::Insert(BatchPtr rows) {
  if (options_.dry_run) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(AwaitInsert());
  if (writer_ == nullptr) {
    SKEP_RETURN_IF_ERROR(Begin());
    SKEP_ASSIGN_OR_RETURN(
        writer_,
        client::TableWriter::Open(*transaction_, options_.table, client::WriteKind::kInsert));
  }
  constexpr int64_t kWorthAThread = 256;
  const auto policy = rows->num_rows() < kWorthAThread ? std::launch::deferred : std::launch::async;
  insert_ = std::async(policy, [this, rows = std::move(rows)] {
    return options_.partition.empty() ? writer_->Insert(*rows)
                                      : writer_->InsertInto(options_.partition, *rows);
  });
  return policy == std::launch::deferred ? AwaitInsert() : absl::OkStatus();
}

absl::Status TopicTransaction::AwaitInsert() {
  return insert_.valid() ? NoteRefusal(insert_.get()) : absl::OkStatus();
}

absl::Status TopicTransaction::NoteRefusal(absl::Status status) {
  refused_ = IsBadData(status);
  return status;
}

absl::Status TopicTransaction::Add(Changes changes) {
  constexpr int64_t kBytesPerKey = 128;  // in `merged_` and while keys are compared
  counts_.rows += std::ssize(changes.ids);
  counts_.tombstones += std::ranges::count(changes.row_of_key, -1);
  if (changes.keys == nullptr)
    return changes.rows != nullptr ? Insert(changes.rows) : absl::OkStatus();
  held_bytes_ +=
      changes.keys->num_rows() * kBytesPerKey + 2 * arrow::util::TotalBufferSize(*changes.keys);
  if (changes.rows != nullptr) held_bytes_ += arrow::util::TotalBufferSize(*changes.rows);
  merged_.push_back(std::move(changes));
  return absl::OkStatus();
}

void TopicTransaction::Reject(const Message& message, const absl::Status& why) {
  ++counts_.rejected;
  const auto append = [this](size_t column, const Payload& bytes) {
    held_bytes_ += std::ssize(bytes.value_or(""));
    if (!bytes || !rejected_.column(column).AppendText(*bytes))
      rejected_.column(column).AppendNull();
  };
  append(0, options_.topic);
  rejected_.column(1).AppendInteger(message.id.partition);
  rejected_.column(2).AppendInteger(message.id.offset);
  const bool has_time = message.time && *message.time <= kMaxWallMicros / 1000;
  if (!has_time || !rejected_.column(3).AppendTime({.us = *message.time * 1000}))
    rejected_.column(3).AppendNull();
  append(4, message.key);
  append(5, message.value);
  append(6, Printable(MessageOf(why)));
}

bool TopicTransaction::full() const {
  // The merge itself needs the other half.
  return held_bytes_ >= options_.merge.value_or(client::MergeOptions()).memory / 2;
}

absl::Status TopicTransaction::PrepareMerge() {
  const std::vector<std::string>& key = options_.merge->on;
  SKEP_ASSIGN_OR_RETURN(auto unchanged, UnchangedValues::Trace(table_.columns, key, merged_));
  SKEP_RETURN_IF_ERROR(KeepLastOfEachKey(table_.columns, key, merged_));
  if (unchanged.empty() || options_.dry_run) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(Begin());
  SKEP_ASSIGN_OR_RETURN(found_bad_, unchanged.Fill(*transaction_, options_.table, merged_));
  if (options_.reject_table) SKEP_RETURN_IF_ERROR(FindOutdated(unchanged));
  if (found_bad_.empty()) SKEP_RETURN_IF_ERROR(CheckFilledRows());
  check_.Finish();
  return found_bad_.empty() ? absl::OkStatus() : found_bad_.begin()->second;
}

absl::Status TopicTransaction::FindOutdated(const UnchangedValues& unchanged) {
  const auto look_through = [&](const arrow::RecordBatch& rows) {
    const auto topics = std::static_pointer_cast<arrow::StringArray>(rows.GetColumnByName("topic"));
    const auto partitions =
        std::static_pointer_cast<arrow::Int32Array>(rows.GetColumnByName("kafka_partition"));
    const auto offsets =
        std::static_pointer_cast<arrow::Int64Array>(rows.GetColumnByName("kafka_offset"));
    const auto keys =
        std::static_pointer_cast<arrow::BinaryArray>(rows.GetColumnByName("message_key"));
    for (int64_t row = 0; row < rows.num_rows(); ++row) {
      if (topics->GetView(row) != options_.topic) continue;
      Payload key = keys->IsNull(row) ? std::string_view() : keys->GetView(row);
      if (options_.key_format == KeyFormat::kNone) key.reset();
      unchanged.FindOutdatedBy({partitions->Value(row), offsets->Value(row)}, key, &found_bad_);
    }
  };
  if (rejected_rows_ != nullptr) look_through(*rejected_rows_);
  fs::UriFileSystem files;
  const client::SnapshotScanOptions read{
      .columns = {"topic", "kafka_partition", "kafka_offset", "message_key"}, .row_ids = false};
  SKEP_ASSIGN_OR_RETURN(
      const auto scan,
      client::SnapshotScan::Open(transaction_->core(), files, *options_.reject_table, read));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<client::SnapshotBatch> next, scan->Next());
    if (!next) return absl::OkStatus();
    look_through(*next->batch->rows);
  }
}

absl::Status TopicTransaction::CheckFilledRows() {
  for (const Changes& changes : merged_) {
    absl::Status all = check_.Check({.rows = changes.rows});
    if (all.ok()) continue;
    if (!IsBadData(all)) return all;
    for (int64_t row = 0; row < changes.rows->num_rows(); ++row) {
      absl::Status one = check_.Check({.rows = changes.rows->Slice(row, 1)});
      if (!IsBadData(one)) SKEP_RETURN_IF_ERROR(one);
      if (!one.ok()) found_bad_[changes.ids[row]] = std::move(one);
    }
  }
  return absl::OkStatus();
}

// A message is the whole row, so the old rows of all keys go and the last values come.
absl::Status TopicTransaction::WriteMerge() {
  std::vector<BatchPtr> keys;
  for (const Changes& changes : merged_) keys.push_back(changes.keys);
  client::MergeOptions removal = *options_.merge;
  removal.when_matched = client::MergeOptions::Matched::kDelete;
  removal.insert_unmatched = false;
  removal.memory /= 2;
  SKEP_RETURN_IF_ERROR(client::Merge(*transaction_, options_.table, keys, removal).status());
  for (Changes& changes : merged_) {
    if (changes.rows != nullptr) SKEP_RETURN_IF_ERROR(Insert(std::move(changes.rows)));
  }
  return absl::OkStatus();
}

absl::Status TopicTransaction::WriteRejected() {
  SKEP_ASSIGN_OR_RETURN(
      const auto writer,
      client::TableWriter::Open(*transaction_, *options_.reject_table, client::WriteKind::kInsert));
  SKEP_RETURN_IF_ERROR(writer->Insert(*rejected_rows_));
  return writer->Finish().status();
}

absl::Status TopicTransaction::Commit(const TopicPosition& before, const TopicPosition& after) {
  check_.Finish();
  if (counts_.rejected > 0) rejected_rows_ = rejected_.Finish(counts_.rejected);
  if (!merged_.empty()) SKEP_RETURN_IF_ERROR(PrepareMerge());
  if (options_.dry_run) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(Begin());
  if (!merged_.empty()) SKEP_RETURN_IF_ERROR(WriteMerge());
  SKEP_RETURN_IF_ERROR(AwaitInsert());
  if (writer_ != nullptr) SKEP_RETURN_IF_ERROR(NoteRefusal(writer_->Finish().status()));
  if (counts_.rejected > 0) SKEP_RETURN_IF_ERROR(WriteRejected());
  SKEP_RETURN_IF_ERROR(after.StoreAtCommit(*transaction_, options_.table, options_.source, before));
  return transaction_->Commit();
}

}  // namespace skep::kafka
