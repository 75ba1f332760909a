// `show settings` and `reload`.

#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/patient_run.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {

absl::StatusOr<int> RunCommand(Run& run, const ShowSettings& options) {
  SKEP_ASSIGN_OR_RETURN(const auto all, run.Call(v1::ListSettingsRequest()));
  v1::ListSettingsResponse reply;
  Listing listing{{{"SETTING"}, {"VALUE"}, {"SOURCE"}, {"AFTER_RESTART"}}};
  for (const v1::Setting& one : all.settings()) {
    if (one.key().find(AsciiLower(options.part)) == std::string::npos) continue;
    *reply.add_settings() = one;
    listing.rows.push_back({one.key(), one.value(), one.source(), one.restart_value()});
    if (reply.settings_size() == run.global().limit) break;
  }
  const auto make = [&](const TimeCells&) { return listing; };
  const std::string nothing = "no setting's name contains '" + Printable(options.part) + "'";
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, {"settings", make, nullptr, nothing}));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Reload&) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  // The daemon first waits for its workers to give their compactions back.
  SKEP_ASSIGN_OR_RETURN(const auto reply, PatientRun(run)->Call(v1::ReloadSettingsRequest()));
  std::string changed, waiting;
  for (const v1::Setting& one : reply.settings()) {
    if (!one.previous_value().empty())
      changed +=
          fmt::format("changed {}: {} -> {}\n", one.key(), one.previous_value(), one.value());
    if (!one.restart_value().empty()) {
      waiting += fmt::format(
          "needs a restart: {}: {} -> {}\n", one.key(), one.value(), one.restart_value());
    }
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, changed + waiting));
  run.Say(changed.empty() ? "reloaded; no setting in effect has changed" : "reloaded");
  return kDone;
}

}  // namespace skep::cli
