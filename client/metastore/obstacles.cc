#include "client/metastore/obstacles.h"

#include <fmt/format.h>

#include "client/metastore/fence.h"
#include "client/metastore/view_references.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/hive/hive_view.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::client {
namespace {

// Empty if the entry does no harm. `location` is that of its table.
std::string WhyEntryIsInWay(const hive::CompactionEntry& entry,
                            bool is_hive3,
                            fs::FileSystem& fs,
                            const std::string& location) {
  if (!IsUnfinished(entry) || entry.type == hive::CompactionType::ABORT_TXN_CLEANUP) return "";
  if (is_hive3 || entry.state != hive::kStateReady) {
    return fmt::format(
        "Hive's compaction {} is {}; let it finish{}",
        entry.id,
        entry.state,
        is_hive3 ? "" : fmt::format(", or run ABORT COMPACTIONS {} there", entry.id));
  }
  // After a compaction, the cleaner heeds the fence. It never finishes with a drop that has no
  // directory left, so the promotion does that.
  if (!IsPendingDrop(entry) ||
      absl::IsNotFound(fs.Stat(PartitionDirectory(location, entry.partitionname)).status()))
    return "";
  return fmt::format(
      "Hive's cleaner has yet to remove the directory of the dropped partition {} (entry {} in "
      "SHOW "
      "COMPACTIONS there); end the transactions that are older than the drop, and let it finish",
      Printable(entry.partitionname),
      entry.id);
}

}  // namespace

bool IsPendingDrop(const hive::CompactionEntry& entry) {
  // No worker has started it. That of a whole table names a directory with a suffix of its own.
  return entry.state == hive::kStateReady && entry.start == 0 && !entry.partitionname.empty() &&
         entry.type != hive::CompactionType::ABORT_TXN_CLEANUP;
}

absl::Status CannotMove(const TableName& table, const std::string& why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   table.ToString() + " cannot be handed over: " + why,
                   {{"table", table.ToString()}, {"operation", "hand over"}});
}

absl::Status Obstacles::Keep(const absl::Status& checked) {
  if (checked.ok() || absl::IsUnavailable(checked) || absl::IsCancelled(checked)) return checked;
  found_.push_back(checked);
  return absl::OkStatus();
}

absl::Status Obstacles::AddWriters(hive::MetastoreClient& metastore,
                                   const HiveSnapshot& hive,
                                   const std::set<TableName>& tables) {
  std::set<std::string> databases;
  std::set<TableName> written;  // one line will do for each
  for (const TableName& name : tables) {
    databases.insert(name.database);
    const std::vector<int64_t>& open = hive.tables().at(name).write_ids.ids.open;
    if (open.empty()) continue;
    written.insert(name);
    Add(name,
        fmt::format(
            "its write id {} is open in Hive; stop Hive's writers, and see SHOW TRANSACTIONS there",
            open.front()));
  }
  for (const std::string& database : databases) {
    SKEP_ASSIGN_OR_RETURN(const auto locks, metastore.LocksIn(database));
    for (const hive::ShowLocksResponseElement& lock : locks) {
      const TableName name{database, lock.tablename.empty() ? "*" : lock.tablename};
      // Readers may stay. An insert has the same lock in Hive 3, but also a write id.
      if (lock.type == hive::LockType::SHARED_READ ||
          !(lock.tablename.empty() || tables.contains(name)) || !written.insert(name).second)
        continue;
      Add(name,
          Printable(fmt::format(
              "{}@{} has the write lock {} in Hive; stop Hive's writers, and see SHOW LOCKS there",
              lock.user,
              lock.hostname,
              lock.lockid)));
    }
  }
  return absl::OkStatus();
}

absl::Status Obstacles::AddActivity(hive::MetastoreClient& metastore,
                                    fs::FileSystem& fs,
                                    const HiveSnapshot& hive,
                                    const std::set<TableName>& tables) {
  if (tables.empty()) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(AddWriters(metastore, hive, tables));
  return AddCompactions(metastore, fs, hive, tables);
}

absl::Status Obstacles::AddCompactions(hive::MetastoreClient& metastore,
                                       fs::FileSystem& fs,
                                       const HiveSnapshot& hive,
                                       const std::set<TableName>& tables) {
  SKEP_ASSIGN_OR_RETURN(const bool is_hive3, IsHive3(metastore));
  SKEP_ASSIGN_OR_RETURN(const auto entries, metastore.AllCompactions());
  for (const hive::CompactionEntry& entry : entries) {
    if (!tables.contains(TableOf(entry))) continue;
    const std::string& location = hive.tables().at(TableOf(entry)).catalog.row.location;
    if (const std::string why = WhyEntryIsInWay(entry, is_hive3, fs, location); !why.empty())
      Add(TableOf(entry), why);
  }
  return absl::OkStatus();
}

absl::Status Obstacles::AddFixedTypes(hive::MetastoreClient& metastore,
                                      const hive::Database& database) {
  if (!IsSourceOfReplication(database)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const bool is_hive3, IsHive3(metastore));
  SKEP_ASSIGN_OR_RETURN(const std::string is_strict,
                        metastore.ConfigValue("hive.strict.managed.tables", "false"));
  if (!is_hive3 && !AsciiEqualsIgnoreCase(is_strict, "true")) {
    Add({database.name, "*"},
        "the database is a source of Hive's own replication, where no table may change its type; "
        "end that, and set its repl.source.for to '' there");
  }
  return absl::OkStatus();
}

void Obstacles::AddOthers(const std::vector<TableSurvey>& tables) {
  std::map<std::string, std::string> by_table;  // with whose name each message begins
  for (const std::string& text : Transformed(found_, MessageOf))
    by_table[text.substr(0, text.find_first_of(" :"))] += text;
  for (const TableSurvey& table : tables) {
    const std::string named =
        by_table[table.name.ToString()] + by_table[table.name.database + ".*"];
    for (const Obstacle& obstacle : table.obstacles) {
      if (obstacle.stops_promotion() && named.find(obstacle.why) == std::string::npos)
        Add(table.name, obstacle.why);
    }
  }
}

absl::Status Obstacles::ToStatus() const {
  if (found_.size() < 2) return found_.empty() ? absl::OkStatus() : found_.front();
  const auto line_of = [](const absl::Status& one) { return "  " + MessageOf(one); };
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      fmt::format("there are {} obstacles:\n{}", found_.size(), JoinText(found_, "\n", line_of)),
      MetadataOf(found_.front()));
}

absl::StatusOr<std::multimap<TableName, TableName>> FindViewsBySource(
    hive::MetastoreClient& metastore) {
  std::multimap<TableName, TableName> views;
  SKEP_ASSIGN_OR_RETURN(const auto names, metastore.ListTablesOfTypes({"MATERIALIZED_VIEW"}));
  for (const TableName& name : names) {
    const absl::StatusOr<hive::Table> view = metastore.GetTable(name);
    if (absl::IsUnavailable(view.status())) return view.status();
    if (!view.ok()) continue;  // it is gone, or not for this user to see
    for (const TableName& source : TablesReadByView(*view).value_or(std::set<TableName>()))
      views.emplace(source, name);
  }
  return views;
}

std::string WhyHiveCannotKeep(const TableInfo& table) {
  if (table.is_materialized_view() || IsHiveView(table.properties))
    return "it is a materialized view; drop it here, and create it again in Hive afterwards";
  Properties known = table.properties;
  std::erase_if(known, [](const auto& one) {
    return AsciiEqualsIgnoreCase(one.first, kColumnMatchingProperty);
  });
  const auto is_by_name = [&](const Properties& properties) {
    return ColumnMatchingOf(table.format, properties) == ColumnMatching::kName;
  };
  if (is_by_name(known) == is_by_name(table.properties)) return "";
  return "Hive would ignore its skep.column.matching; unset that";
}

}  // namespace skep::client
