#include "client/cli/compaction/upgrade.h"

#include "client/cli/arguments/usage.h"
#include "client/session/definitions.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"

namespace skep::cli {
namespace {

absl::Status FinishUpgrade(client::Session& session, const TableRow& table) {
  if (RequiresUpgrade(table.properties)) {
    // A transaction that is older than this one may not see the new bases.
    SKEP_ASSIGN_OR_RETURN(const auto txn, session.Begin());
    SKEP_RETURN_IF_ERROR(txn->Commit());
    SKEP_RETURN_IF_ERROR(
        client::SetMark(session, table.name, kUpgradeTxnProperty, txn->id().ToString()));
  }
  return client::SetMark(session, table.name, kUpgradePendingProperty, "");
}

}  // namespace

absl::Status ChooseTablesToUpgrade(const Compact& options, Targets& targets) {
  if (!targets.conditions.empty() || options.due || AsciiLower(options.type) != "major") {
    return UsageError(
        "--upgrade runs a major compaction of whole tables; give no partition, --where, --due or "
        "other --type",
        {{"field", "upgrade"}});
  }
  if (targets.names_table) return absl::OkStatus();
  std::erase_if(targets.tables, [](const TableRow& table) {
    return !table.properties.contains(kUpgradePendingProperty) || !Ownership(table).may_write();
  });
  return absl::OkStatus();
}

absl::Status FinishUpgrades(Run& run, Targets& targets, const std::set<TableName>& compacted) {
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  for (const TableRow& table : targets.tables) {
    if (!compacted.contains(table.name) || !table.properties.contains(kUpgradePendingProperty))
      continue;
    const absl::Status status = FinishUpgrade(*session, table);
    SKEP_RETURN_IF_ERROR(targets.PassOver(run, table.name, status));
    if (status.ok()) run.Say(table.name.ToString() + " is upgraded");
  }
  return absl::OkStatus();
}

}  // namespace skep::cli
