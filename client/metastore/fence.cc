#include "client/metastore/fence.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "client/session/session_impl.h"
#include "proto/hive/constraint_conversion.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/file_ownership.h"

namespace skep::client {
namespace {

// These parameters are stored in Hive, so their meaning must not change.
constexpr char kFenceOwner[] = "skep.fence";
constexpr char kFenceWriteId[] = "skep.fence.write.id";
constexpr char kFenceTableId[] = "skep.fence.table.id";
constexpr char kFencedPrefix[] = "skep.fenced.";  // and a name: its value before the fence
constexpr char kFencedType[] = "skep.fenced.tableType";
constexpr char kFencedOutput[] = "skep.fenced.outputFormat";
// An empty value removes the parameter.
constexpr std::pair<const char*, std::string_view> kFenceParameters[] = {
    {"EXTERNAL", "TRUE"},
    {kPurgeProperty, ""},
    {kTranslatedProperty, ""},
    {"SOFT_DELETE", ""},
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
  table.sd.outputFormat = TakeParameter(table, kFencedOutput);
  for (const auto& [key, value] : kFenceParameters)
    PutParameter(table, key, TakeParameter(table, std::string(kFencedPrefix) + key));
}

hive::Table WithFenceOf(hive::Table table, const std::string& owner, TableId id) {
  table = WithFence(std::move(table), owner);
  if (!owner.empty()) table.parameters[kFenceTableId] = id.ToString();
  return table;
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

absl::Status CreateFenced(hive::MetastoreClient& metastore,
                          const hive::Table& table,
                          const TableRow& own,
                          const std::string& owner) {
  const hive::SQLAllTableConstraints constraints = hive::ConstraintsOf(own);
  hive::Table fenced = WithFenceOf(table, owner, own.id);
  if (!IsTrue(table.parameters, "transactional")) return metastore.CreateTable(fenced, constraints);
  // The metastore checks these two when it creates a transactional table.
  fenced.parameters.erase("EXTERNAL");
  fenced.sd.outputFormat = table.sd.outputFormat;
  // Until it is external, a drop would delete its directory.
  fenced.sd.location += "/.skep-no-directory";
  SKEP_RETURN_IF_ERROR(metastore.CreateTable(fenced, constraints));
  SKEP_ASSIGN_OR_RETURN(fenced, metastore.GetTable(own.name));
  fenced.sd.location = table.sd.location;
  return StoreFence(metastore, WithFenceOf(std::move(fenced), owner, own.id));
}

}  // namespace skep::client
