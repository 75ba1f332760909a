#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

Listing MakeWorkers(const v1::ListWorkersResponse& reply, const TimeCells& times) {
  Listing listing{{{"WORKER"}, {"POOL"}, {"STATE"}, {"LAST_SEEN"}, {"COMPACTIONS"}, {"TABLE"}}};
  for (const auto& worker : reply.workers()) {
    std::vector<int64_t> ids;
    for (const v1::Compaction& one : worker.compactions()) ids.push_back(one.compaction_id());
    const v1::Compaction first = ids.empty() ? v1::Compaction() : worker.compactions(0);
    const char* const state = ids.empty() ? "idle" : "working";
    listing.rows.push_back(
        {worker.name(),
         worker.pool().empty() ? "default" : worker.pool(),
         worker.has_last_seen_time() ? state : "silent",
         times.Show(worker.last_seen_time()),
         Joined(ids, ","),
         TableOf(first.table()) + (first.partition().empty() ? "" : "/" + first.partition())});
  }
  return listing;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowWorkers&) {
  SKEP_ASSIGN_OR_RETURN(auto reply, run.Call(v1::ListWorkersRequest()));
  while (run.global().limit > 0 && reply.workers_size() > run.global().limit)
    reply.mutable_workers()->RemoveLast();
  const auto make = [&](const TimeCells& times) { return MakeWorkers(reply, times); };
  const char* const nothing = "no workers; raise compactor.workers, or start `skepd worker`";
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, {"workers", make, nullptr, nothing}));
  return kDone;
}

}  // namespace skep::cli
