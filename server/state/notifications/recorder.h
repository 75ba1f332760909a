#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/state/notifications/notification.h"
#include "server/state/state.h"

namespace skep::state {

// Writes what each command did into the notification log. Changes of the catalog are found by
// comparing objects before and after the command, so no command has to describe its own. Confined
// to the loop's thread.
class Recorder {
 public:
  explicit Recorder(State::Impl& s) : s_(s) {}

  // The command may be about to create, change or drop the object; see BeforeChange.
  void Watch(TableId table, const std::string& scope);
  void AddFileChanges(TableId table, const std::vector<FileChange>& changes);
  void EndCommand(Timestamp now, Unit& unit);

 private:
  using Type = Notification::Type;
  struct WatchedTable {
    TableName name;
    std::string image;  // empty: it did not exist
    std::map<std::string, std::optional<PartitionImage>> partitions = {};
    std::set<std::string> removed_directories = {};
    std::map<Type, std::vector<FileChange>> file_changes = {};
  };

  const TableRow* FindVisible(TableId table) const;
  // These two are empty if there is no such object.
  std::string ImageOf(const std::string& database) const;
  std::string ImageOf(TableId table) const;
  PartitionImage ImageOf(TableId table, const std::string& partition) const;
  WatchedTable& WatchTable(TableId table);

  void RecordCatalog(Unit& unit);
  void RecordTable(const TableRow& table, WatchedTable& before, Unit& unit);
  void RecordPartitions(const TableRow& table,
                        const Notification& common,
                        std::vector<Notification::Partition> partitions,
                        Unit& unit);
  void RecordTransactions(Unit& unit);
  void Append(Notification notification, Unit& unit);

  State::Impl& s_;
  Timestamp now_{};
  std::map<std::string, std::string> databases_;  // their former images
  std::map<TableId, WatchedTable> tables_;
};

}  // namespace skep::state
