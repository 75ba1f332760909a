#include "client/cli/arguments/resource.h"
#include "client/cli/catalog/filter_check.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/hive_output.h"
#include "client/cli/output/print.h"
#include "proto/wire/lock_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

Listing MakeLocks(const v1::ListLocksResponse& reply, const TimeCells& times) {
  Listing listing;
  listing.columns = {{"LOCK", false, true},
                     {"PART", true, true},
                     {"STATE"},
                     {"TYPE"},
                     {"RESOURCE"},
                     {"TXN", false, true},
                     {"ASKED"},
                     {"HELD SINCE"},
                     {"BLOCKED BY", false, true},
                     {"USER"},
                     {"HOST"},
                     {"AGENT"},
                     {"HEARTBEAT", true}};
  for (const auto& lock : reply.locks()) {
    listing.rows.push_back({std::to_string(lock.lock_id()),
                            std::to_string(lock.component()),
                            AsciiLower(EnumWord(lock.state())),
                            EnumWord(lock.kind()),
                            ResourceOf(lock.resource()),
                            IdOrNothing(lock.txn_id()),
                            times.Show(lock.request_time()),
                            times.Show(lock.acquire_time()),
                            IdOrNothing(lock.blocked_by_lock_id()),
                            lock.user(),
                            lock.host(),
                            lock.agent(),
                            times.Show(lock.last_heartbeat_time())});
  }
  return listing;
}

// Rebuilds of views are locks that only meet each other.
void AddViewRebuilds(const v1::ListLocksResponse& reply, const TimeCells& times, Listing* listing) {
  for (const auto& rebuild : reply.view_rebuilds()) {
    listing->rows.push_back({"",
                             "",
                             "acquired",
                             "VIEW_REBUILD",
                             TableOf(rebuild.view()),
                             IdOrNothing(rebuild.txn_id()),
                             "",
                             times.Show(rebuild.since_time()),
                             "",
                             rebuild.user(),
                             rebuild.host(),
                             rebuild.agent(),
                             ""});
  }
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowLocks& options) {
  v1::ListLocksRequest request;
  if (!options.resource.empty()) {
    SKEP_ASSIGN_OR_RETURN(Resource resource, ParseResource(options.resource, Scope::kDatabase));
    wire::ToProto(resource, request.mutable_resource());
  }
  request.set_txn_id(options.txn);
  request.set_waiting_only(options.waiting);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.List(request, run.global().limit));
  const bool all = options.resource.empty() && options.txn == 0 && !options.waiting;
  const bool names_only = run.global().OutputOr(Output::kTable) == Output::kName;
  const auto make = [&](const TimeCells& times) {
    Listing listing = MakeLocks(reply, times);
    // They have no lock id.
    if (!names_only) AddViewRebuilds(reply, times, &listing);
    return listing;
  };
  const auto hive = [&] { return HiveLocks(reply); };
  SKEP_RETURN_IF_ERROR(
      PrintList(run,
                reply,
                {"locks", make, hive, all ? "no locks are held or waited for" : "no locks match"}));
  if (reply.locks().empty()) WarnIfUnknown(run, options.resource);
  return kDone;
}

}  // namespace skep::cli
