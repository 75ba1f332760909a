#include "server/state/compaction/request_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"

namespace skep::state {
namespace {

absl::Status CheckRebalance(const TableRow& table, int32_t buckets) {
  constexpr int32_t kMaxRebalanceBuckets = 4096;  // N-8
  if (buckets < 0 || buckets > kMaxRebalanceBuckets) {
    return InvalidField("bucket_count",
                        fmt::format("is {}; use 1 to {}", buckets, kMaxRebalanceBuckets));
  }
  const absl::Status status = CheckMayRebalance(table);
  if (status.ok()) return absl::OkStatus();
  return TableMayNot(table.name,
                     "rebalance",
                     MessageOf(status) +
                         "; merge its files by a major compaction, or sort them by INSERT "
                         "OVERWRITE ... ORDER BY");
}

absl::Status CheckOverrides(const TableRow& table, CompactionType type, Properties overrides) {
  overrides.erase(kMergeAfterProperty);
  if (type == CompactionType::kMajor) overrides.erase(kUpgradeOverride);
  if (overrides.empty()) return absl::OkStatus();
  if (table.kind != TableKind::kFullAcid) {
    return TableMayNot(table.name,
                       "override properties in a compaction of",
                       "it is insert-only, so its files are joined as they are; set them on the "
                       "table and use INSERT OVERWRITE, with ORDER BY to sort the rows");
  }
  for (const auto& one : overrides) {
    if (one.first == kRebalanceOrderProperty) {
      if (type != CompactionType::kRebalance)
        return InvalidField("properties",
                            "only a rebalance takes an order; choose the type rebalance, or sort "
                            "with INSERT OVERWRITE and ORDER BY");
      SKEP_RETURN_IF_ERROR(ParseRowOrder(one.second, table.schema.columns).status());
      continue;
    }
    if (one.first == kTargetFileSizeProperty) {
      if (type != CompactionType::kRebalance)
        return InvalidField("properties",
                            "only a rebalance takes a file size; choose the type rebalance");
      SKEP_RETURN_IF_ERROR(TargetFileSizeOf(overrides).status());
      continue;
    }
    if (MayCompactionOverride(one.first)) continue;
    return InvalidField("properties",
                        Printable(one.first) + " cannot be overridden; set it on the table");
  }
  SKEP_RETURN_IF_ERROR(CheckPropertiesSize(overrides));
  return CheckPropertyValues(overrides);
}

}  // namespace

absl::Status CheckCompactionRequest(const State::Impl& s,
                                    const TableRow& table,
                                    const std::string& partition,
                                    const EnqueueCompaction& command) {
  if (!IsTransactional(table.kind)) return NotTransactional(table.name, "compact");
  SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(table, "compact"));
  if (!command.properties.contains(kUpgradeOverride))
    SKEP_RETURN_IF_ERROR(CheckUpgraded(table, "compact"));
  // Hive's cleaner would take the output for committed, and remove its inputs.
  if (const auto hive = table.properties.find(kUnfinishedPromotionProperty);
      hive != table.properties.end()) {
    return TableMayNot(
        table.name,
        "compact",
        "its promotion is unfinished; run `skepctl promote` again, with --metastore " +
            hive->second);
  }
  if (command.type == CompactionType::kRebalance) {
    SKEP_RETURN_IF_ERROR(CheckRebalance(table, command.buckets));
  } else if (command.buckets != 0) {
    return InvalidField("bucket_count", "applies only to a rebalance; leave it out");
  }
  SKEP_RETURN_IF_ERROR(CheckOverrides(table, command.type, command.properties));
  if (!partition.empty() && !s.registry.HasPartition(table.id, partition)) {
    return InvalidField(
        "partition",
        fmt::format("{} has no partition {}; `skepctl show deltas {}` lists its partitions",
                    table.name.ToString(),
                    partition,
                    table.name.ToString()));
  }
  return s.CheckNotSuspended(table.id);
}

}  // namespace skep::state
