#include "client/ingest/row_sink.h"

#include <algorithm>
#include <map>
#include <utility>

#include <arrow/api.h>

#include "client/session/lease.h"
#include "client/session/session_impl.h"
#include "client/session/transaction_core.h"
#include "client/table/merge_rows.h"
#include "client/table/row_locks.h"
#include "skep/stream_writer.h"
#include "skep/table_writer.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/table/rows/row_spool.h"

namespace skep::ingest {
namespace {

constexpr char kIngestAgent[] = "skepctl ingest";
// A killed ingest holds back compaction until its lease ends, and one that can resume loses little
// by a short lease.
constexpr std::chrono::seconds kResumableLease{15};

std::optional<int64_t> RowOf(const absl::Status& status, const std::string& key = "row") {
  return ParseInt64(MetadataOf(status)[key]);
}

// `writer` is a TableWriter or a StreamWriter.
template <class Writer>
absl::Status InsertRows(Writer& writer,
                        const std::string& partition,
                        const Target& target,
                        const ParsedRows& parsed) {
  format::BatchPtr rows = parsed.rows;
  // Partition columns that the input lacks must not count as nulls.
  for (int i = rows->num_columns() - 1;
       !partition.empty() && i >= static_cast<int>(target.data_columns);
       --i) {
    if (rows->column(i)->null_count() < rows->num_rows()) continue;
    SKEP_ASSIGN_OR_RETURN(rows, format::FromArrow(rows->RemoveColumn(i)));
  }
  // Nor must those that the writer fills with their DEFAULT.
  for (auto i = target.defaulted.rbegin(); i != target.defaulted.rend(); ++i) {
    if (std::ranges::binary_search(parsed.given_columns, *i)) continue;
    SKEP_ASSIGN_OR_RETURN(rows, format::FromArrow(rows->RemoveColumn(*i)));
  }
  absl::Status status =
      partition.empty() ? writer.Insert(*rows) : writer.InsertInto(partition, *rows);
  const int64_t row = status.ok() ? -1 : RowOf(status).value_or(-1);
  return row < 0 || row >= rows->num_rows() ? status : Annotate(status, parsed.places.Of(row));
}

class DryRunSink final : public RowSink {
 public:
  absl::Status Write(const ParsedRows& /*parsed*/) override { return absl::OkStatus(); }
  absl::StatusOr<client::MergeResult> Commit(const std::string& /*position*/) override {
    return client::MergeResult();
  }
};

class AppendSink final : public RowSink {
 public:
  AppendSink(std::unique_ptr<client::StreamWriter> writer, std::string partition, Target target)
      : writer_(std::move(writer)), partition_(std::move(partition)), target_(std::move(target)) {}

  absl::Status Write(const ParsedRows& parsed) override {
    return InsertRows(*writer_, partition_, target_, parsed);
  }
  absl::StatusOr<client::MergeResult> Commit(const std::string& position) override {
    SKEP_RETURN_IF_ERROR(writer_->Commit(position));
    return client::MergeResult();
  }
  absl::Status CommitEach(const std::vector<ParsedTransaction>& all,
                          const OnCommit& on_commit) override {
    std::vector<client::StreamTransaction> transactions;
    for (const ParsedTransaction& one : all) {
      const auto insert = [this, &one] {
        for (const ParsedRows& parsed : one.batches) SKEP_RETURN_IF_ERROR(Write(parsed));
        return absl::OkStatus();
      };
      transactions.push_back({insert, one.position});
    }
    size_t committed = 0;
    absl::Status status = writer_->CommitEach(transactions, &committed);
    for (; committed > 0; --committed) on_commit({});
    return status;
  }
  void Idle() override { writer_->Idle(); }

 private:
  const std::unique_ptr<client::StreamWriter> writer_;
  const std::string partition_;
  const Target target_;
};

class OverwriteSink final : public RowSink {
 public:
  OverwriteSink(client::Session& session, const IngestOptions& options, Target target)
      : session_(session), options_(options), target_(std::move(target)) {}

  absl::Status Write(const ParsedRows& parsed) override {
    if (writer_ == nullptr) {
      const TableName& table = options_.table;
      SKEP_ASSIGN_OR_RETURN(txn_,
                            client::BeginInPartitions(session_,
                                                      {.agent = kIngestAgent,
                                                       .locks = {{table.database,
                                                                  table.table,
                                                                  options_.partition,
                                                                  client::LockMode::kExclWrite}},
                                                       .lock_options = options_.overwrite_lock}));
      SKEP_ASSIGN_OR_RETURN(writer_,
                            client::TableWriter::Open(*txn_, table, client::WriteKind::kOverwrite));
    }
    return InsertRows(*writer_, options_.partition, target_, parsed);
  }
  absl::StatusOr<client::MergeResult> Commit(const std::string& /*position*/) override {
    SKEP_RETURN_IF_ERROR(writer_->Finish().status());
    SKEP_RETURN_IF_ERROR(txn_->Commit());
    return client::MergeResult();
  }

 private:
  client::Session& session_;
  const IngestOptions& options_;
  const Target target_;
  std::unique_ptr<client::Transaction> txn_;
  std::unique_ptr<client::TableWriter> writer_;  // removes its files before the transaction aborts
};

// Holds a transaction's rows until its commit, so it has its locks only while they are merged.
class MergeSink final : public RowSink {
 public:
  MergeSink(client::Session& session,
            const IngestOptions& options,
            const Target& target,
            std::string position)
      : session_(session),
        options_(options),
        partition_columns_(target.columns.begin() + static_cast<int64_t>(target.data_columns),
                           target.columns.end()),
        position_(std::move(position)),
        rows_(scratch_, options.merge->memory / 8) {}

  absl::Status Write(const ParsedRows& parsed) override {
    SKEP_ASSIGN_OR_RETURN(auto rows,
                          format::FromArrow(parsed.rows->SelectColumns(parsed.given_columns)));
    if (rows_.rows() == 0) given_columns_ = parsed.given_columns;
    if (parsed.given_columns != given_columns_) {
      return InputError(parsed.places.Of(0),
                        "has other columns than the input before it; merge the two separately");
    }
    if (inputs_.empty() || inputs_.rbegin()->second != parsed.places.prefix)
      inputs_[rows_.rows()] = parsed.places.prefix;
    const auto numbers = std::make_shared<arrow::Int64Array>(
        rows->num_rows(), arrow::Buffer::Wrap(parsed.places.numbers));
    SKEP_ASSIGN_OR_RETURN(rows, format::FromArrow(rows->AddColumn(0, "#place", numbers)));
    return rows_.Add(rows);
  }

  absl::StatusOr<client::MergeResult> Commit(const std::string& position) override {
    absl::StatusOr<client::MergeResult> result =
        options_.dry_run ? Count() : MergeAndCommit(position);
    // The lease may run out while the server is out of reach.
    if (!options_.dry_run && client::IsLeaseExpiry(result.status()))
      result = MergeAndCommit(position);
    SKEP_RETURN_IF_ERROR(result.status());
    position_ = position;
    rows_.Clear();
    inputs_.clear();
    return result;
  }

 private:
  client::MergeSource Source() {
    const auto read = [this](const table::BatchSink& sink) {
      return rows_.ForEach([&](const format::BatchPtr& numbered) {
        const auto rows = format::FromArrow(numbered->RemoveColumn(0));
        return rows.ok() ? sink(*rows) : rows.status();
      });
    };
    return {rows_.rows(), read};
  }

  absl::StatusOr<client::MergeResult> Count() {
    client::MergeOptions options = *options_.merge;
    options.dry_run = true;
    SKEP_ASSIGN_OR_RETURN(const auto txn,
                          session_.Begin({.mode = client::TransactionMode::kReadOnly}));
    auto result = client::MergeRows(*txn, options_.table, Source(), options);
    if (options_.create && ReasonOf(result.status()) == ErrorReason::kNoSuchTable) {
      result = client::MergeResult{.inserted = options.insert_unmatched ? rows_.rows() : 0};
    }
    if (!result.ok()) return WithPlaces(result.status());
    SKEP_RETURN_IF_ERROR(txn->Commit());
    return result;
  }

  absl::StatusOr<client::MergeResult> MergeAndCommit(const std::string& position) {
    const TableName& table = options_.table;
    client::MergeSource source = Source();
    source.locks =
        client::PartitionLocksOfMerge(table, partition_columns_, source, *options_.merge);
    const bool by_partition = !source.locks.empty();
    if (!by_partition) source.locks = {client::RowChangeLock(table)};
    SKEP_ASSIGN_OR_RETURN(const auto txn,
                          session_.Begin({.agent = kIngestAgent,
                                          .locks = source.locks,
                                          .lock_options = options_.merge->lock,
                                          .single_statement = true}));
    if (by_partition)
      txn->core()->LockByPartition(table, client::TransactionCore::PartitionLocks::kForChanges);
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo info, txn->core()->GetTable(table));
    if (!table_id_.is_none() && table_id_ != info.id) {
      return MakeError(ErrorReason::kWriteConflict,
                       table.ToString() + " is now a different table; start the merge again",
                       {{"table", table.ToString()}});
    }
    table_id_ = info.id;
    auto result = client::MergeRows(*txn, table, source, *options_.merge);
    if (!result.ok()) return WithPlaces(result.status());
    if (!options_.source.empty()) {
      SKEP_RETURN_IF_ERROR(txn->CompareAndSetCommitProperty(
          table, client::SourcePositionKey(options_.source), position_, position));
    }
    SKEP_RETURN_IF_ERROR(txn->Commit());
    table_id_ = TableId();
    return result;
  }

  absl::Status WithPlaces(const absl::Status& status) const {
    std::vector<std::string> found;
    for (const char* key : {"otherRow", "row"}) {
      const int64_t row = RowOf(status, key).value_or(-1);
      if (row < 0) continue;
      const std::string& prefix = std::prev(inputs_.upper_bound(row))->second;
      int64_t first = 0;
      const auto find = [&](const format::BatchPtr& rows) {
        const int64_t index = row - std::exchange(first, first + rows->num_rows());
        if (index >= 0 && index < rows->num_rows())
          found.push_back(prefix +
                          std::to_string(rows->column_data(0)->GetValues<int64_t>(1)[index]));
        return absl::OkStatus();
      };
      rows_.ForEach(find).IgnoreError();  // the error matters more than its place
    }
    return found.empty() ? status : Annotate(status, JoinText(found, " and "));
  }

  client::Session& session_;
  const IngestOptions& options_;
  const std::vector<Column> partition_columns_;
  std::string position_;
  TableId table_id_;  // that an unfinished merge of `rows_` began on
  table::ScratchDirectory scratch_;
  table::RowSpool rows_;  // each with the number of its place, followed by the given columns
  std::vector<int> given_columns_;
  std::map<int64_t, std::string> inputs_;  // the prefixes of places, by their first row
};

}  // namespace

absl::Status RowSink::CommitEach(const std::vector<ParsedTransaction>& all,
                                 const OnCommit& on_commit) {
  for (const ParsedTransaction& one : all) {
    for (const ParsedRows& parsed : one.batches) SKEP_RETURN_IF_ERROR(Write(parsed));
    SKEP_ASSIGN_OR_RETURN(const client::MergeResult merged, Commit(one.position));
    on_commit(merged);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<RowSink>> OpenRowSink(client::Session& session,
                                                     const IngestOptions& options,
                                                     const Target& target,
                                                     const std::string& stored_position) {
  if (options.merge) return std::make_unique<MergeSink>(session, options, target, stored_position);
  if (options.dry_run) return std::make_unique<DryRunSink>();
  if (options.overwrite) return std::make_unique<OverwriteSink>(session, options, target);
  client::StreamOptions stream{.batch_size = options.batch_size,
                               .source = options.source,
                               .agent = kIngestAgent,
                               .lock = options.append_lock};
  if (!stream.lock && !options.is_stream()) stream.lock = {session.impl().lock_wait()};
  if (!options.partition.empty() || !options.is_stream()) stream.partition = options.partition;
  if (!options.source.empty()) stream.lease = kResumableLease;
  SKEP_ASSIGN_OR_RETURN(auto writer, client::StreamWriter::Open(session, options.table, stream));
  if (writer->position() != stored_position) {
    return MakeError(ErrorReason::kWriteConflict,
                     "another ingest is writing source " + options.source,
                     {{"table", options.table.ToString()}});
  }
  return std::make_unique<AppendSink>(std::move(writer), options.partition, target);
}

}  // namespace skep::ingest
