#include "client/metastore/fence.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "client/session/session_impl.h"
#include "proto/hive/constraint_conversion.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/file_ownership.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

// These parameters are stored in Hive, so their meaning must not change.
constexpr char kFenceOwner[] = "skep.fence";
constexpr char kFenceWriteId[] = "skep.fence.write.id";
constexpr char kFenceTableId[] = "skep.fence.table.id";
constexpr char kFencedPrefix[] = "skep.fenced.";  // and a name: its value before the fence
constexpr char kFencedType[] = "skep.fenced.tableType";
constexpr char kFencedOutput[] = "skep.fenced.outputFormat";
constexpr char kFencedLocation[] = "skep.fenced.location";  // only while it is sealed
// An empty value removes the parameter.
constexpr std::pair<const char*, std::string_view> kFenceParameters[] = {
    {"EXTERNAL", "TRUE"},
    {kPurgeProperty, ""},
    {kTranslatedProperty, ""},
    {"SOFT_DELETE", ""},
    {"soft_delete", ""},
    {"no_auto_compaction", "true"},
    {"no_cleanup", "true"},
    {"compactor.mapreduce.framework.name", "moved_to_skep"},  // Hive 3 would compact a view
    {"discover.partitions", ""},
    // Iceberg, Spark and storage handlers go by these, whatever the table's type.
    {"table_type", ""},
    {"spark.sql.sources.provider", ""},
    {"storage_handler", ""},
};
constexpr char kVirtualView[] = "VIRTUAL_VIEW";
constexpr char kReplicationPolicies[] = "repl.source.for";
constexpr char kDropGuard[] = "has_moved_to_skep";

std::string TakeParameter(hive::Table& table, const std::string& key) {
  const auto found = table.parameters.extract(key);
  return found.empty() ? "" : found.mapped();
}

void PutParameter(hive::Table& table, const std::string& key, std::string_view value) {
  table.parameters.erase(key);
  if (!value.empty()) table.parameters.emplace(key, value);
}

void SetViewText(hive::Table& table, const std::string& text) {
  table.viewOriginalText = table.viewExpandedText = text;
  table.__isset.viewOriginalText = table.__isset.viewExpandedText = !text.empty();
}

void RemoveFence(hive::Table& table) {
  table.parameters.erase(kFenceWriteId);
  table.parameters.erase(kFenceTableId);
  if (table.parameters.erase(kFenceOwner) == 0 || !table.parameters.contains(kFencedType)) return;
  table.tableType = TakeParameter(table, kFencedType);
  SetViewText(table, "");
  if (IsSealed(table)) table.sd.__set_location(TakeParameter(table, kFencedLocation));
  table.sd.outputFormat = TakeParameter(table, kFencedOutput);
  for (const auto& [key, value] : kFenceParameters)
    PutParameter(table, key, TakeParameter(table, std::string(kFencedPrefix) + key));
}

hive::Table WithFenceOf(hive::Table table, const std::string& owner, TableId id) {
  table = WithFence(std::move(table), owner);
  if (!owner.empty()) table.parameters[kFenceTableId] = id.ToString();
  return table;
}

// Hive 4's transformer checks a change of location, but not one to or from none.
void HideLocation(hive::Table& fence) {
  fence.parameters[kFencedLocation] = std::exchange(fence.sd.location, "");
  fence.sd.__isset.location = false;
}

absl::Status StoreFence(hive::MetastoreClient& metastore, const hive::Table& table) {
  return metastore.AlterTable(table, {{"DO_NOT_UPDATE_STATS", "true"}});
}

}  // namespace

absl::StatusOr<std::string> FenceNameOf(Session& session) {
  SKEP_ASSIGN_OR_RETURN(const auto active, session.impl().Call(v1::FindActiveRequest()));
  return fmt::format("{:016x}", active.store_id());
}

std::string OwnerOfFence(const hive::Table& table) {
  return PropertyIgnoreCase(table.parameters, kFenceOwner);
}

std::optional<int64_t> WriteIdOfFence(const hive::Table& table) {
  return ParseInt64(PropertyIgnoreCase(table.parameters, kFenceWriteId));
}

TableId TableOfFence(const hive::Table& table) {
  return TableId(ParseInt64(PropertyIgnoreCase(table.parameters, kFenceTableId)).value_or(0));
}

bool IsSealed(const hive::Table& table) { return table.parameters.contains(kFencedLocation); }

absl::StatusOr<std::vector<hive::Table>> ListFences(hive::MetastoreClient& metastore,
                                                    const std::string& database) {
  SKEP_ASSIGN_OR_RETURN(const auto names, metastore.ListTables(database));
  SKEP_ASSIGN_OR_RETURN(auto tables, metastore.GetTables(names));
  std::erase_if(tables, [](const hive::Table& table) { return OwnerOfFence(table).empty(); });
  return tables;
}

hive::Table WithFence(hive::Table table, const std::string& owner) {
  RemoveFence(table);
  if (owner.empty()) return table;
  table.__isset.parameters = true;
  table.parameters[kFenceOwner] = owner;
  if (table.tableType == kVirtualView) return table;
  SetViewText(
      table,
      fmt::format("SELECT * FROM `{}`.`{}_has_moved_to_skep`", table.dbName, table.tableName));
  table.parameters[kFencedType] = std::exchange(table.tableType, kVirtualView);
  // Hive's streaming writers ignore the type, but load this class.
  PutParameter(table, kFencedOutput, std::exchange(table.sd.outputFormat, "TableHasMovedToSkep"));
  for (const auto& [key, value] : kFenceParameters) {
    PutParameter(table, std::string(kFencedPrefix) + key, TakeParameter(table, key));
    PutParameter(table, key, value);
  }
  return table;
}

absl::Status SetFence(hive::MetastoreClient& metastore,
                      const TableRow& own,
                      const std::string& owner,
                      std::optional<int64_t> write_id) {
  SKEP_ASSIGN_OR_RETURN(hive::Table table, metastore.GetTable(own.name));
  table = WithFenceOf(std::move(table), owner, own.id);
  if (write_id) table.parameters[kFenceWriteId] = std::to_string(*write_id);
  return StoreFence(metastore, table);
}

absl::Status Seal(hive::MetastoreClient& metastore,
                  hive::Table fence,
                  const std::function<absl::Status()>& poll) {
  constexpr size_t kPerCall = 200;  // so that no call holds the metastore's database for long
  const TableName name{fence.dbName, fence.tableName};
  if (!IsSealed(fence)) {
    HideLocation(fence);
    SKEP_RETURN_IF_ERROR(StoreFence(metastore, fence));
  }
  if (!fence.partitionKeys.empty()) {
    SKEP_ASSIGN_OR_RETURN(std::vector<std::string> left, metastore.ListPartitionNames(name));
    while (!left.empty()) {
      SKEP_RETURN_IF_ERROR(poll());
      const auto batch = left.end() - static_cast<ptrdiff_t>(std::min(kPerCall, left.size()));
      SKEP_RETURN_IF_ERROR(metastore.DropPartitionsKeepingFiles(name, {batch, left.end()}));
      left.erase(batch, left.end());
    }
  }
  // The cleaner could no longer finish with them, but it can do no harm either.
  if (IsTrue(fence.parameters, "transactional")) metastore.ForgetAbortedWrites(name).IgnoreError();
  return absl::OkStatus();
}

int64_t LastWriteIdForHive(const TableRow& own) {
  return own.next_write_id.value() - 1 + kWriteIdsBetweenOwners;
}

absl::Status CreateFenced(hive::MetastoreClient& metastore,
                          const hive::Table& table,
                          const TableRow& own,
                          const std::string& owner) {
  const hive::SQLAllTableConstraints constraints = hive::ConstraintsOf(own);
  hive::Table fenced = WithFenceOf(table, owner, own.id);
  if (!IsTransactional(own.kind)) return metastore.CreateTable(fenced, constraints);
  fenced.parameters[kFenceWriteId] = std::to_string(LastWriteIdForHive(own));
  // The metastore checks these two when it creates a transactional table.
  fenced.parameters.erase("EXTERNAL");
  fenced.sd.outputFormat = table.sd.outputFormat;
  HideLocation(fenced);
  return metastore.CreateTable(fenced, constraints);
}

absl::Status SetGuard(hive::MetastoreClient& metastore,
                      const std::string& database,
                      DatabaseGuard guard) {
  SKEP_ASSIGN_OR_RETURN(const hive::Database stored, metastore.GetDatabase(database));
  hive::Database wanted = WithoutGuard(stored);
  for (const auto& [key, value] : Properties(wanted.parameters)) {
    if (guard == DatabaseGuard::kNone || !AsciiEqualsIgnoreCase(key, kNoAutoCompactionProperty) ||
        AsciiEqualsIgnoreCase(value, "true"))
      continue;
    wanted.parameters.erase(key);
    wanted.parameters[kFencedPrefix + key] = value;
  }
  if (guard == DatabaseGuard::kCompactionsAndDrop && !IsSourceOfReplication(wanted))
    wanted.parameters[kReplicationPolicies] = kDropGuard;
  wanted.__isset.parameters = true;
  return wanted.parameters == stored.parameters ? absl::OkStatus()
                                                : metastore.AlterDatabase(wanted);
}

bool IsSourceOfReplication(const hive::Database& database) {
  const auto policies = database.parameters.find(kReplicationPolicies);
  return policies != database.parameters.end() && !policies->second.empty() &&
         policies->second != kDropGuard;
}

hive::Database WithoutGuard(hive::Database database) {
  if (!IsSourceOfReplication(database)) database.parameters.erase(kReplicationPolicies);
  for (const auto& [key, value] : Properties(database.parameters)) {
    if (!key.starts_with(kFencedPrefix)) continue;
    database.parameters.erase(key);
    // A value that has been set since then prevails.
    const std::string name = key.substr(std::string_view(kFencedPrefix).size());
    if (PropertyIgnoreCase(database.parameters, name).empty()) database.parameters[name] = value;
  }
  return database;
}

}  // namespace skep::client
