#include "server/state/compaction/request_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/state/compaction/compaction_rules.h"
#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"

namespace skep::state {
namespace {

absl::Status CheckRebalance(const TableRow& table, int32_t buckets, const Options& options) {
  constexpr int32_t kMaxRebalanceBuckets = 4096;  // N-8
  if (buckets < 0 || buckets > kMaxRebalanceBuckets) {
    return InvalidField("bucket_count",
                        fmt::format("is {}; use 1 to {}", buckets, kMaxRebalanceBuckets));
  }
  const auto refuse = [&](const std::string& why) {
    return TableMayNot(table.name,
                       "rebalance",
                       why +
                           "; merge its files by a major compaction, or sort them by INSERT "
                           "OVERWRITE ... ORDER BY");
  };
  if (table.kind == TableKind::kInsertOnly) {
    return refuse("it is insert-only");
  }
  if (table.schema.bucketing.bucketed()) {
    return refuse("it is bucketed, so a hash decides each row's file");
  }
  if (options.trino.outputs_are_read_early()) {
    return refuse("with thrift.serve_trino, Trino would see the new row ids before the commit");
  }
  if (NamingOf(table, options) == OutputNaming::kHive3) {
    return TableMayNot(table.name,
                       "rebalance",
                       "with Hive 3 names the new row ids would be visible before the commit; set "
                       "the table property skep.compaction.naming=hive4 for the rebalance");
  }
  return absl::OkStatus();
}

absl::Status CheckOverrides(const TableRow& table, CompactionType type, Properties overrides) {
  overrides.erase(kMergeAfterProperty);
  if (type == CompactionType::kMajor) overrides.erase(kUpgradeOverride);
  if (overrides.empty()) return absl::OkStatus();
  if (table.kind != TableKind::kFullAcid) {
    return TableMayNot(table.name,
                       "override properties in a compaction of",
                       "it is insert-only, so its files are joined as they are; set them on the "
                       "table and use INSERT OVERWRITE");
  }
  for (const auto& one : overrides) {
    if (one.first == kRebalanceOrderProperty) {
      if (type != CompactionType::kRebalance)
        return InvalidField("properties", "only a rebalance takes an order; choose that type");
      SKEP_RETURN_IF_ERROR(ParseRowOrder(one.second, table.schema.columns).status());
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
    SKEP_RETURN_IF_ERROR(CheckRebalance(table, command.buckets, s.options));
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
