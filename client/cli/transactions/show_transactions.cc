#include <algorithm>
#include <map>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/catalog/filter_check.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/hive_output.h"
#include "client/cli/output/print.h"
#include "client/cli/transactions/transactions.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

std::string StateCell(const v1::Transaction& txn) {
  std::string state = AsciiLower(EnumWord(txn.state()));
  const std::string cause = AsciiLower(EnumWord(txn.abort_cause()));
  return cause.empty() ? state : state + " (" + cause + ")";
}

std::string LeaseCell(const v1::Transaction& txn) {
  if (!txn.has_lease_left()) return "";
  return FormatSpan(std::max(SpanOf(txn.lease_left()), std::chrono::milliseconds(0)));
}

// By transaction: "sales.orders (lock 7, behind lock 4)".
using Waits = std::map<int64_t, std::string>;

Waits WaitsOf(Run& run, const v1::ListTransactionsResponse& listed) {
  const Output output = run.global().OutputOr(Output::kTable);
  const auto has_locks = [](const v1::Transaction& txn) { return !txn.lock_ids().empty(); };
  if ((output != Output::kTable && output != Output::kWide) ||
      std::ranges::none_of(listed.transactions(), has_locks))
    return {};
  v1::ListLocksRequest request;
  request.set_waiting_only(true);
  const auto reply = run.List(request).value_or(v1::ListLocksResponse());
  Waits waits;
  for (const auto& lock : reply.locks()) {
    const std::string blocker = IdOrNothing(lock.blocked_by_lock_id());
    waits.emplace(lock.txn_id(),
                  ResourceOf(lock.resource()) + " (lock " + std::to_string(lock.lock_id()) +
                      (blocker.empty() ? ")" : ", behind " + blocker + ")"));
  }
  return waits;
}

Listing MakeTransactions(const v1::ListTransactionsResponse& reply,
                         const TimeCells& times,
                         const Waits& waits) {
  Listing listing;
  listing.columns = {{"TXN", false, true},
                     {"STATE"},
                     {"TYPE", true},
                     {"OPENED"},
                     {"HEARTBEAT"},
                     {"LEASE LEFT", false, true},
                     {"USER"},
                     {"HOST"},
                     {"AGENT"},
                     {"TABLES"},
                     {"LOCKS", true},
                     {"SNAPSHOT", true, true}};
  if (!waits.empty()) listing.columns.push_back({"WAITING FOR"});
  for (const auto& txn : reply.transactions()) {
    listing.rows.push_back({std::to_string(txn.txn_id()),
                            StateCell(txn),
                            AsciiLower(EnumWord(txn.type())),
                            times.Show(txn.open_time()),
                            times.Show(txn.last_heartbeat_time()),
                            LeaseCell(txn),
                            txn.user(),
                            txn.host(),
                            txn.agent(),
                            Joined(txn.tables(), ","),
                            Joined(txn.lock_ids(), ","),
                            IdOrNothing(txn.snapshot_seq())});
    const auto wait = waits.find(txn.txn_id());
    if (!waits.empty()) listing.rows.back().push_back(wait == waits.end() ? "" : wait->second);
  }
  return listing;
}

}  // namespace

absl::StatusOr<v1::ListTransactionsResponse> ListTransactions(Run& run,
                                                              const ShowTransactions& options) {
  v1::ListTransactionsRequest request;
  for (const std::string& state : options.states) {
    std::string word = AsciiLower(state);
    if (word != "open" && word != "aborted") {
      return UsageError(
          "there is no state '" + Printable(state) + "' to list; there are open, aborted",
          {{"field", "state"}});
    }
    request.add_states(word == "open" ? v1::TRANSACTION_STATE_OPEN : v1::TRANSACTION_STATE_ABORTED);
  }
  request.set_user(options.user);
  if (!options.table.empty()) {
    SKEP_ASSIGN_OR_RETURN(const TableName table, ParseTableArgument(options.table));
    *request.mutable_table() = ProtoName(table);
  }
  // What the server does not filter has to be seen whole before the limit counts.
  const bool filtered = options.older_than.has_value() || !options.type.empty();
  const int64_t limit = run.global().limit;
  SKEP_ASSIGN_OR_RETURN(auto reply, run.List(request, filtered ? 0 : limit));
  if (!filtered) return reply;
  v1::ListTransactionsResponse kept;
  const Timestamp now = run.io().clock.Now();
  for (const v1::Transaction& txn : reply.transactions()) {
    const std::optional<Timestamp> opened = TimeOf(txn.open_time());
    if (options.older_than && (!opened || now - *opened < *options.older_than)) continue;
    if (!options.type.empty() && !AsciiEqualsIgnoreCase(EnumWord(txn.type()), options.type))
      continue;
    if (limit != 0 && kept.transactions_size() == limit) break;
    *kept.add_transactions() = txn;
  }
  return kept;
}

absl::StatusOr<int> RunCommand(Run& run, const ShowTransactions& options) {
  ShowTransactions asked = options;
  // SHOW TRANSACTIONS of Hive prints aborted ones too.
  if (asked.states.empty() && run.global().output == Output::kHive)
    asked.states = {"open", "aborted"};
  SKEP_ASSIGN_OR_RETURN(const auto reply, ListTransactions(run, asked));
  const bool all_open = asked.states.empty() && asked.user.empty() && asked.table.empty() &&
                        asked.type.empty() && !asked.older_than.has_value();
  const Waits waits = WaitsOf(run, reply);
  const ListPrinter printer{
      "transactions",
      [&](const TimeCells& times) { return MakeTransactions(reply, times, waits); },
      [&] { return HiveTransactions(reply); },
      all_open ? "no open transactions" : "no transactions match"};
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, printer));
  if (reply.transactions().empty()) WarnIfUnknown(run, options.table);
  return kDone;
}

}  // namespace skep::cli
