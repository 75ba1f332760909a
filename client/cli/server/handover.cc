#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/endpoint.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

// Returns the first status of a later epoch.
absl::StatusOr<v1::Failover> AwaitTakeover(Run& run, int64_t epoch) {
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  const MonoTime deadline = session->impl().CallDeadline();
  while (session->impl().clock().MonoNow() < deadline) {
    SKEP_ASSIGN_OR_RETURN(const auto status, run.Call(v1::GetStatusRequest()));
    if (status.failover().epoch() > epoch) return status.failover();
    session->impl().Sleep(std::chrono::milliseconds(20));
  }
  return absl::DeadlineExceededError("the active daemon has not stepped down yet; see its log");
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const HandOver& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const auto status, run.Call(v1::GetStatusRequest()));
  const v1::Failover& before = status.failover();
  v1::HandOverRequest request;
  request.set_successor(options.successor);
  for (const v1::Failover::Peer& peer : before.peers()) {
    if (peer.running() && request.successor().empty()) request.set_successor(peer.name());
    if (peer.name() != request.successor() ||
        std::ranges::equal(peer.warehouse_roots(), status.warehouse_roots()))
      continue;
    const std::string problem =
        Printable(peer.name()) + " has other warehouse.roots than the active daemon";
    if (options.successor.empty())
      return absl::FailedPreconditionError(problem + "; if that is meant, name it with --to");
    run.Warn(problem);
  }
  SKEP_RETURN_IF_ERROR(run.Call(request).status());
  const std::string& successor = request.successor();
  std::string text = successor + " is active";
  if (successor != before.name() && SplitEndpoints(run.endpoint()).size() == 1) {
    text = fmt::format("{} is handing over to {}", before.name(), successor);
  } else if (successor != before.name()) {
    SKEP_ASSIGN_OR_RETURN(const v1::Failover after, AwaitTakeover(run, before.epoch()));
    if (after.name() != successor) {
      return absl::AbortedError(
          fmt::format("{} did not take over, and {} is active; see the log of {}",
                      successor,
                      after.name(),
                      successor));
    }
  }
  const Json json{{"previous", before.name()}, {"successor", successor}};
  SKEP_RETURN_IF_ERROR(PrintReply(run, json, Printable(text) + "\n"));
  return kDone;
}

}  // namespace skep::cli
