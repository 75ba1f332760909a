#include "skep/stream_writer.h"

#include <algorithm>
#include <utility>

#include "client/session/transaction_batch.h"
#include "client/table/statement.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/storage_properties.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {

class StreamWriter::Impl {
 public:
  Impl(Session& session, const TableDescription& table, StreamOptions options)
      : session_(session),
        table_(table.name),
        options_(std::move(options)),
        // A batch syncs its files at each commit, which only local files allow. Trino cannot read
        // its side files.
        may_batch_(table.kind == TableKindName(TableKind::kFullAcid) &&
                   !IsSorted(table.properties) && !fs::IsUri(table.location) &&
                   !table.trino_readers),
        size_(may_batch_ ? std::max(1, options_.batch_size) : 1) {
    const auto stored = table.properties.find(SourcePositionKey(options_.source));
    if (stored != table.properties.end()) position_ = stored->second;
  }
  ~Impl() { EndBatch(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  const std::string& position() const { return position_; }

  absl::Status Insert(const std::string* partition, const arrow::RecordBatch& rows) {
    absl::Status status = Begin();
    if (status.ok()) {
      status = partition ? statement_->InsertInto(*partition, rows) : statement_->Insert(rows);
    }
    if (!status.ok()) EndBatch();
    return status;
  }

  absl::Status Commit(const std::string& position) {
    const bool moves = !options_.source.empty() && position != position_;
    if (txn_ == nullptr && !moves) return absl::OkStatus();
    absl::Status status = TryCommit(position);
    if (!status.ok() || batch_ == nullptr || batch_->used_up() || IsOld()) EndBatch();
    return status;
  }

  void Idle() {
    if (txn_ == nullptr && IsOld()) EndBatch();
  }

  void EndBatch() {
    if (statement_ == nullptr && batch_ == nullptr && txn_ == nullptr) return;
    if (txn_ == nullptr && batch_ != nullptr && statement_ != nullptr) {
      // The side files stay if this fails, and say how much of each file is committed.
      const absl::Status closed = statement_->CloseBatch();
      if (!closed.ok()) Log(LogLevel::kWarn, "stream.close_failed", {{"error", MessageOf(closed)}});
    }
    statement_.reset();
    txn_.reset();
    batch_.reset();
    if (may_batch_ && options_.batch_size == 0) size_ = NextSize();
    commits_ = 0;
  }

 private:
  bool IsOld() const { return std::chrono::steady_clock::now() - opened_ >= options_.batch_age; }

  // What would have fit into the batch's time. Growth is limited so that a short stream leaves few
  // unused ids.
  int32_t NextSize() const {
    constexpr double kLargestBatch = 100;
    const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - opened_;
    const double fits = commits_ * (options_.batch_age / (spent + std::chrono::microseconds(1)));
    return static_cast<int32_t>(std::clamp(fits, 1.0, std::min(10.0 * size_, kLargestBatch)));
  }

  absl::Status Begin() {
    if (txn_ != nullptr) return absl::OkStatus();
    if (IsOld()) EndBatch();
    if (batch_ != nullptr) {
      txn_ = batch_->Next();
      return statement_->Continue(txn_->core());
    }
    const BeginOptions begin{.agent = options_.agent, .lease = options_.lease};
    std::optional<table::WriteIdBatch> write_ids;
    if (size_ > 1) {
      SKEP_ASSIGN_OR_RETURN(batch_, TransactionBatch::Open(session_, table_, size_, begin));
      write_ids = {batch_->first_write_id(), batch_->last_write_id()};
      txn_ = batch_->Next();
    } else {
      SKEP_ASSIGN_OR_RETURN(txn_, BeginWithWriteLock(session_, table_, begin));
    }
    opened_ = std::chrono::steady_clock::now();
    SKEP_ASSIGN_OR_RETURN(
        statement_, Statement::Open(txn_->core(), fs_, table_, WriteKind::kInsert, write_ids));
    return absl::OkStatus();
  }

  absl::Status TryCommit(const std::string& position) {
    SKEP_RETURN_IF_ERROR(Begin());
    SKEP_RETURN_IF_ERROR(statement_->Finish().status());
    if (!options_.source.empty()) {
      SKEP_RETURN_IF_ERROR(txn_->CompareAndSetCommitProperty(
          table_, SourcePositionKey(options_.source), position_, position));
    }
    SKEP_RETURN_IF_ERROR(txn_->Commit());
    txn_.reset();
    position_ = position;
    ++commits_;
    return absl::OkStatus();
  }

  Session& session_;
  fs::UriFileSystem fs_;
  const TableName table_;
  const StreamOptions options_;
  const bool may_batch_;
  std::string position_;
  int32_t size_;  // of the current or next batch
  int32_t commits_ = 0;
  std::chrono::steady_clock::time_point opened_;
  std::unique_ptr<TransactionBatch> batch_;  // null if the size is 1
  std::unique_ptr<Transaction> txn_;
  std::unique_ptr<Statement> statement_;
};

StreamWriter::StreamWriter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StreamWriter::~StreamWriter() = default;

absl::StatusOr<std::unique_ptr<StreamWriter>> StreamWriter::Open(Session& session,
                                                                 const TableName& table,
                                                                 const StreamOptions& options) {
  if (options.batch_size < 0 || options.batch_size > 1000) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        "a batch has 1 to 1000 transactions, not " + std::to_string(options.batch_size),
        {{"field", "batch_size"}});
  }
  SKEP_ASSIGN_OR_RETURN(const TableDescription found, session.GetTable(table));
  return std::unique_ptr<StreamWriter>(
      new StreamWriter(std::make_unique<Impl>(session, found, options)));
}

const std::string& StreamWriter::position() const { return impl_->position(); }

absl::Status StreamWriter::Insert(const arrow::RecordBatch& rows) {
  return impl_->Insert(nullptr, rows);
}

absl::Status StreamWriter::InsertInto(const std::string& partition,
                                      const arrow::RecordBatch& rows) {
  return impl_->Insert(&partition, rows);
}

absl::Status StreamWriter::Commit(const std::string& position) { return impl_->Commit(position); }
void StreamWriter::Abort() { impl_->EndBatch(); }
void StreamWriter::Idle() { impl_->Idle(); }

}  // namespace skep::client
