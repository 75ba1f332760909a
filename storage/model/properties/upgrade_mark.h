#pragma once

// What a registered table remembers of Hive 2, and what it may not do until it is upgraded.

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/model/rows.h"
#include "storage/model/snapshot.h"

namespace skep {

// The value of kUpgradePendingProperty if a partition is in the first layout (RW-3). Any other
// value is a write id: Hive 2 can read the table as long as that is its highest.
inline constexpr char kUpgradeRequired[] = "required";
// Among the properties of a compaction: it may replace the first layout.
inline constexpr char kUpgradeOverride[] = "skep.compaction.upgrade";

bool RequiresUpgrade(const Properties& properties);
// Whether a compaction that nobody asked for would take the table away from Hive 2.
bool IsLeftToHive2(const TableRow& table);

// "skepctl compact DB.TABLE --upgrade"
std::string UpgradeCommand(const TableName& table);
// kLegacyLayout, with that command as its remedy. `operation` reads as in "cannot write to".
absl::Status UpgradeFirst(const TableName& table, std::string_view operation);
// Errors: UpgradeFirst if the table requires it.
absl::Status CheckUpgraded(const TableRow& table, std::string_view operation);
// The same for an engine that reads under `txns`, which must not be from before the upgrade.
absl::Status CheckEngineMayRead(const TableRow& table, const ValidIds& txns);

}  // namespace skep
