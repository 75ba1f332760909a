#include "storage/model/properties/upgrade_mark.h"

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/remedy.h"

namespace skep {
namespace {

std::string_view ValueOfMark(const Properties& properties, const char* key) {
  const auto found = properties.find(key);
  return found == properties.end() ? std::string_view() : found->second;
}

}  // namespace

bool RequiresUpgrade(const Properties& properties) {
  return ValueOfMark(properties, kUpgradePendingProperty) == kUpgradeRequired;
}

bool IsLeftToHive2(const TableRow& table) {
  return RequiresUpgrade(table.properties) ||
         ParseInt64(ValueOfMark(table.properties, kUpgradePendingProperty)) ==
             table.next_write_id.value() - 1;
}

std::string UpgradeCommand(const TableName& table) {
  return "skepctl compact " + ShellWord(table, "") + " --upgrade";
}

absl::Status UpgradeFirst(const TableName& table, std::string_view operation) {
  return WithRemedy(
      MakeError(ErrorReason::kLegacyLayout,
                fmt::format("cannot {} {}: it has updates or deletes in the layout before Hive 3, "
                            "and needs an upgrade, after which Hive 2 cannot read it",
                            operation,
                            table.ToString()),
                {{"table", table.ToString()}}),
      UpgradeCommand(table));
}

absl::Status CheckUpgraded(const TableRow& table, std::string_view operation) {
  return RequiresUpgrade(table.properties) ? UpgradeFirst(table.name, operation) : absl::OkStatus();
}

absl::Status CheckEngineMayRead(const TableRow& table, const ValidIds& txns) {
  if (txns.high >= ParseInt64(ValueOfMark(table.properties, kUpgradeTxnProperty)).value_or(0))
    return CheckUpgraded(table, "let an engine read");
  return MakeError(ErrorReason::kSnapshotTooOld,
                   table.name.ToString() +
                       " was upgraded from Hive 2's layout after this transaction began; run the "
                       "query again",
                   {{"table", table.name.ToString()}});
}

}  // namespace skep
