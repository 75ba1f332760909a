#include "client/cli/output/error_text.h"

#include <absl/strings/match.h>

#include "client/catalog/replica/replication.h"
#include "proto/wire/release.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

// What to try, where the reason alone says it.
std::string_view Remedy(const absl::Status& status) {
  if (!RemedyOf(status).empty()) return "";  // the message ends with it
  switch (ReasonOf(status)) {
    case ErrorReason::kNoSuchTxn:
      return "Open ones: skepctl show transactions.";
    case ErrorReason::kNoSuchLock:
      return "Held and waiting ones: skepctl show locks.";
    case ErrorReason::kTxnAborted:
    case ErrorReason::kWriteConflict:
    case ErrorReason::kSnapshotTooOld:
      return MetadataOf(status).contains("committed_rows") ? "" : "Run the command again.";
    case ErrorReason::kOutcomeUnknown:
    case ErrorReason::kRequestIdExpired:
      return "Check its outcome before you repeat it.";
    case ErrorReason::kWatchTooOld:
      return "List the current state (skepctl show tables), then watch without --after.";
    case ErrorReason::kStoreBusy:
    case ErrorReason::kShuttingDown:
      return "Try again in a moment.";
    case ErrorReason::kCorruptStore:
    case ErrorReason::kCorruptFile:
      return "Nothing was changed. Restore the file from a backup or a replica.";
    case ErrorReason::kMalformedDirectory:
      return "Nothing was changed. `skepctl repair` mends a registered table; in any other, "
             "restore "
             "missing files, and take out those that do not belong.";
    case ErrorReason::kInternal:
      return "This is a bug in Skep. Please report it with this line.";
    default:
      return "";
  }
}

std::string ShownMessage(const absl::Status& status) {
  std::string shown;
  const std::string message = MessageOf(status);
  for (std::string_view line : SplitText(message, '\n')) {
    if (!shown.empty()) shown += '\n';
    shown += Printable(line);
  }
  return shown;
}

std::string Sentence(std::string text) {
  if (!text.empty() && std::string_view(".!?^").find(text.back()) == std::string_view::npos)
    text += '.';
  return text;
}

}  // namespace

std::string ErrorText(std::string_view what,
                      const absl::Status& status,
                      std::string_view endpoint,
                      Detail detail) {
  const ErrorReason reason = ReasonOf(status);
  std::string text = "skepctl: cannot " + std::string(what) + ": ";
  text += reason != ErrorReason::kUnspecified ? std::string(ReasonName(reason))
                                              : absl::StatusCodeToString(status.code());
  const std::string message = ShownMessage(status);
  if (!message.empty()) text += ": " + Sentence(message);
  std::string_view remedy = Remedy(status);
  std::string connection;
  if (reason == ErrorReason::kUnspecified && status.code() == absl::StatusCode::kUnavailable &&
      !status.GetPayload(client::kAboutTargetPayload) &&
      !absl::StrContains(message, "SKEP_TLS_CA")) {
    connection = "No answer from " + std::string(endpoint) +
                 ": is skepd running there (systemctl status skepd)? To use another server, give "
                 "--endpoint.";
    connection += endpoint.find(',') != std::string_view::npos
                      ? " If all daemons are standbys, their logs say why none takes over."
                      : " A standby does not answer; list all daemons, with commas.";
    if (endpoint.starts_with("unix:"))
      connection += " To work without a server, give a directory, as in -e ./lake.";
    // gRPC reports only the last address of a name, and its IPv4 address may have answered.
    const bool refused = absl::StrContains(message, "Connection refused") &&
                         (endpoint.starts_with('[') || !absl::StrContains(message, "ipv6:"));
    if (!endpoint.starts_with("unix:") && !refused) {
      connection +=
          " If the server uses TLS, check --tls-ca, the host name in its certificate, and whether "
          "it requires --tls-cert.";
    }
    if (absl::StrContains(message, "andshake failed") ||
        absl::StrContains(message, "erification")) {
      connection =
          "The server's certificate was not accepted: check --tls-ca, and that --endpoint has a "
          "host name in its certificate.";
    }
    if (endpoint.starts_with("unix:") && absl::StrContains(message, "Permission denied")) {
      connection =
          "You may not open the daemon's socket: join its group and log in again, or use the "
          "daemon's port once auth.trusted names you.";
    }
    remedy = connection;
  }
  if (!remedy.empty()) text += (text.back() == '^' ? "\n" : " ") + std::string(remedy);
  text += '\n';
  if (detail == Detail::kVerbose || reason == ErrorReason::kInternal) {
    text += "  skepctl " + std::string(kVersion) + ", endpoint " + std::string(endpoint) + "\n";
    for (const auto& [key, value] : MetadataOf(status)) {
      if (key == "usage") continue;  // ours, for the exit code
      text += "  " + Printable(key) + ": " + Printable(value) + "\n";
    }
  }
  return text;
}

}  // namespace skep::cli
