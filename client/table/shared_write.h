#pragma once

// An insert or overwrite whose files are written by tasks in other processes. Each attempt of a
// task writes finished files to a directory of its own below the table's `.skep-tmp-TXN`. The
// process that holds the transaction moves in those of one attempt per task. The server removes
// that directory if the process dies.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "client/table/statement.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {

// Thread-compatible.
class SharedWrite {
 public:
  // It must be the transaction's only statement on the table, because the tasks use further
  // statement ids. Errors: those of TableWriter::Open.
  static absl::StatusOr<std::unique_ptr<SharedWrite>> Open(std::shared_ptr<TransactionCore> core,
                                                           const TableName& table,
                                                           WriteKind kind);
  // Removes what the tasks have left.
  ~SharedWrite();

  // One line of text, with all that a task needs.
  const std::string& ticket() const { return ticket_; }
  // Has an overwrite empty the partitions that get no rows too.
  absl::Status TruncateAllPartitions();
  // Takes one result of TaskWriter::Finish for each task.
  absl::Status Finish(const std::vector<std::string>& results);

 private:
  SharedWrite() = default;
  absl::Status Adopt(std::string_view result, std::vector<int64_t>* tasks);

  fs::UriFileSystem fs_;
  std::shared_ptr<TransactionCore> core_;
  std::unique_ptr<Statement> statement_;
  std::string staging_;
  std::string ticket_;
};

// One attempt of a task. It needs the table's files, but no server. Thread-compatible.
class TaskWriter {
 public:
  // The tasks of a write have different numbers, from 0.
  static absl::StatusOr<std::unique_ptr<TaskWriter>> Open(std::string_view ticket,
                                                          int64_t task,
                                                          EvaluatorFactory evaluator_factory);

  // As TableWriter::Insert.
  absl::Status Insert(const arrow::RecordBatch& rows) { return statement_->Insert(rows); }
  // Returns the text for SharedWrite::Finish.
  absl::StatusOr<std::string> Finish();

 private:
  TaskWriter() = default;

  fs::UriFileSystem fs_;
  int64_t task_ = 0;
  std::unique_ptr<Statement> statement_;
};

}  // namespace skep::client
