#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"
#include "client/sql/statements/external/external_files.h"
#include "client/table/statement.h"
#include "client/table/unfinished_writes.h"
#include "storage/fs/checked_file_system.h"

namespace skep::sql {

// One write to a table of any kind. That to an external table goes to a hidden directory inside it,
// and Finish moves the files into place. Thread-compatible.
class TableOutput {
 public:
  // `partition` is the only one that will be written, if that is known. It is created even without
  // rows. The files of a directory without a table are no more open than the directories `read`.
  // `context` must outlive the output.
  static absl::StatusOr<std::unique_ptr<TableOutput>> Open(
      Context& context,
      const client::TableInfo& table,
      client::WriteKind kind,
      const std::optional<std::string>& partition = std::nullopt,
      const std::vector<std::string>& read = {});
  // Finishes a write to an external table that has begun to add its files, and undoes any other.
  // The caller's lock must keep all writers out.
  static absl::Status Recover(Context& context,
                              const client::TableInfo& table,
                              const client::UnfinishedWrite& write);
  ~TableOutput();
  TableOutput(const TableOutput&) = delete;
  TableOutput& operator=(const TableOutput&) = delete;

  client::Statement& statement() { return *statement_; }
  // `before_move` runs when an external table's files are complete. Its error discards them.
  absl::StatusOr<client::WriteResult> Finish(const std::function<absl::Status()>& before_move = {});

 private:
  TableOutput(Context& context,
              client::TableInfo table,
              client::WriteKind kind,
              std::optional<std::string> partition);
  // Returns the stand-in for the table, in the hidden directory.
  absl::StatusOr<std::shared_ptr<client::TransactionCore>> Stage(
      const std::vector<std::string>& read);
  // Before `path` is created: a staged partition is no more open than the one that it is for.
  absl::Status LimitStagedPartition(const std::string& path, fs::PathUse use) const;
  absl::StatusOr<Delivery> DeliveryOf(const std::string& staged,
                                      std::vector<StoredPartition>* added) const;
  // For a partition that an append adds to the catalog.
  absl::Status CheckHasNoFiles(const std::string& partition) const;
  absl::Status FindExistingPartitions();
  absl::StatusOr<std::vector<Delivery>> PlanDeliveries(std::vector<StoredPartition>* added) const;
  absl::Status Publish();
  absl::Status Deliver(std::vector<Delivery>& deliveries,
                       const std::vector<StoredPartition>& added);
  absl::Status RemoveOldFiles(const std::vector<Delivery>& deliveries);
  absl::Status RestoreOldFiles();
  absl::Status Mark(const char* marker);
  absl::Status Unmark();
  absl::Status CreateEmptyPartition();

  Context& context_;
  const client::TableInfo table_;
  const client::WriteKind kind_;
  const std::optional<std::string> partition_;
  std::string staging_;
  bool is_partly_done_ = false;                  // so `staging_` has to stay
  std::optional<client::TableInfo> written_as_;  // the format of the staged files, if it is known
  std::map<std::string, StoredPartition> existing_;  // of an external table, by normalized name
  fs::CheckedFileSystem staging_fs_{context_.environment.fs,
                                    std::bind_front(&TableOutput::LimitStagedPartition, this)};
  std::unique_ptr<client::Statement> statement_;
};

}  // namespace skep::sql
