#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/text_block.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

// The tables of the store, which people read in the sqlite3 shell: nothing where they follow.
std::string TablesBehind(const v1::GetStatusResponse& reply, const TimeCells& times) {
  const std::string cause = reply.log_backlog_cause();
  if (cause.empty()) return {};
  return FormatBytes(reply.log_backlog_bytes()) + " of " +
         FormatBytes(reply.log_backlog_limit_bytes()) + " of log, since " +
         times.Show(reply.log_backlog_since_time()) + ": " + cause;
}

std::string DutiesThatAreOff(const v1::GetStatusResponse& reply) {
  const auto& duties = reply.duties();
  std::vector<std::string> off;
  if (!duties.initiator()) off.push_back("initiator");
  if (duties.workers() == 0) off.push_back("built-in workers");
  if (!duties.cleaner()) off.push_back("cleaner");
  return JoinText(off, ", ");
}

void AddRoles(const v1::Failover& failover, TextBlock& block) {
  block.Add("active",
            fmt::format("{}, epoch {}, lease {}",
                        failover.name(),
                        failover.epoch(),
                        FormatSpan(SpanOf(failover.lease()))));
  if (failover.peers().empty()) block.Add("standby", "none");
  for (const v1::Failover::Peer& peer : failover.peers()) {
    const std::string state = peer.running()
                                  ? fmt::format("at commit sequence {}", peer.commit_seq())
                                  : "silent for " + FormatSpan(SpanOf(peer.silence()));
    block.Add(peer.running() ? "standby" : "down",
              fmt::format("{}, {}, {}", peer.name(), peer.version(), state));
  }
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Status&) {
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(v1::GetStatusRequest()));
  const TimeCells times = TimesOf(run);
  TextBlock block;
  block.Add("skepd", reply.version() + (reply.draining() ? ", draining" : ""));
  std::string started = times.Show(reply.start_time());
  block.Add("started", started);
  if (reply.has_failover()) AddRoles(reply.failover(), block);
  block.Add("listens on", Joined(reply.endpoints()));
  block.Add("metastore", reply.thrift_uri());
  block.Add("warehouse", Joined(reply.warehouse_roots()));
  block.Add("store",
            reply.store_path() + ", commit sequence " + std::to_string(reply.commit_seq()));
  if (reply.store_full()) {
    block.Add("disk full",
              "rejecting new transactions; commits and aborts continue. Free space on the "
              "filesystem of the store");
  }
  if (const std::string behind = TablesBehind(reply, times); !behind.empty()) {
    block.Add("tables behind", behind);
  }
  if (const std::string report = reply.restore_report_path(); !report.empty()) {
    block.Add("restored", "check the tables, remove " + report + " and reload skepd");
  }
  block.Add("last backup", times.Show(reply.last_backup_time()));
  if (const v1::Archive& archive = reply.archive(); reply.has_archive()) {
    block.Add("archive",
              fmt::format("at commit sequence {}{}{}",
                          archive.commit_seq(),
                          archive.error().empty() ? "" : "; ",
                          archive.error()));
  }
  block.Add("tables", std::to_string(reply.table_count()));
  std::string transactions = std::to_string(reply.open_transaction_count()) + " open";
  if (reply.has_txn_timeout()) transactions += ", lease " + FormatSpan(SpanOf(reply.txn_timeout()));
  block.Add("transactions", transactions);
  const auto& oldest = reply.oldest_open_transaction();
  if (reply.has_oldest_open_transaction()) {
    block.Add("oldest",
              fmt::format("{}, opened {} by {}",
                          oldest.txn_id(),
                          times.Show(oldest.open_time()),
                          OwnerOf(oldest)));
  }
  block.Add(
      "locks",
      fmt::format("{} held, {} waiting", reply.held_lock_count(), reply.waiting_lock_count()));
  block.Add("compactions",
            fmt::format("{} queued, {} working, {} ready for cleaning",
                        reply.initiated_compaction_count(),
                        reply.working_compaction_count(),
                        reply.ready_for_cleaning_count()));
  const int64_t active_workers = reply.duties().active_workers();
  block.Add("workers", active_workers > 0 ? std::to_string(active_workers) + " active" : "");
  block.Add("off", DutiesThatAreOff(reply));
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, block.ToString()));
  return kDone;
}

}  // namespace skep::cli
