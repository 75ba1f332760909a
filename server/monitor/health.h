#pragma once

// The one list of health checks. `skepctl doctor`, the status page, the metrics and through them
// the alerts all show its findings.

#include <string>
#include <string_view>
#include <vector>

#include "server/monitor/overview.h"
#include "storage/model/quote.h"

namespace skep::monitor {

// As in the alert rules. Critical: reads or writes are refused, or soon will be. A note may be as
// the operator wants it, so it does not fail `skepctl doctor`.
enum class Severity { kCritical, kWarning, kNote };
constexpr std::string_view SeverityName(Severity severity) {
  if (severity == Severity::kNote) return "note";
  return severity == Severity::kCritical ? "critical" : "warning";
}

inline constexpr std::string_view kDamagedFiles = "damaged_files";  // the name of a check

struct Finding {
  std::string problem;
  std::string advice;  // what to know or do before the command; may be empty
  // Quoted for a shell. If no command solves the problem, it shows more or checks the solution.
  std::string command = {};
  std::string table = {};  // DB.TABLE, if it is about one
  // The check whose finding has led to this one; otherwise the same as `check`.
  std::string_view cause = {};
  std::string_view check = {};
  std::string_view area = {};  // which several checks may share
  Severity severity = Severity::kWarning;

  // The advice and the command as one sentence.
  std::string Remedy() const {
    return advice.empty() ? command : advice + "; run `" + command + "`";
  }
};

// "transaction 7 (ann@host1)", or "lock 9 (ann@host1)" outside a transaction.
std::string LockOwner(const auto& lock) {
  return (lock.txn.is_none() ? "lock " + lock.lock.ToString()
                             : "transaction " + lock.txn.ToString()) +
         " (" + OwnerText(lock.user, lock.host) + ")";
}

// Who blocks the request, and the command that ends that.
Finding AboutLockWait(const Overview::Wait& wait, Timestamp now);

std::vector<std::string_view> HealthCheckNames();

// The gravest come first, and causes before their effects. Each check has at most
// Overview::kMaxRows.
std::vector<Finding> CheckHealth(const Overview& overview);

}  // namespace skep::monitor
