#include <chrono>
#include <string>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "client/cli/output/print.h"
#include "client/iceberg/sync.h"
#include "skep/errors.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

namespace skep::cli {
namespace {

absl::StatusOr<TableName> WholeTable(const std::string& text) {
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(text, Scope::kTable));
  if (resource.partition.empty()) return resource.name();
  return UsageError("a sync takes whole tables, as DB.TABLE, not '" + Printable(text) + "'");
}

absl::StatusOr<std::chrono::milliseconds> SpanOption(const std::string& text, const char* option) {
  if (const auto span = ParseSpan(text)) return *span;
  return UsageError(
      fmt::format("{} takes a positive time such as 5m, not '{}'", option, Printable(text)));
}

absl::StatusOr<iceberg::SyncOptions> SyncOptionsOf(Run& run, const IcebergSync& given) {
  iceberg::SyncOptions options{.metastore = given.metastore,
                               .copy_orc = given.format == "orc",
                               .verify = given.verify || given.cutover,
                               .dry_run = run.global().dry_run,
                               .lock = run.lock_options()};
  SKEP_ASSIGN_OR_RETURN(options.source, WholeTable(given.source));
  SKEP_ASSIGN_OR_RETURN(options.target, WholeTable(given.target));
  SKEP_ASSIGN_OR_RETURN(options.retention, SpanOption(given.keep, "--keep"));
  if (!given.metastore.uris.empty())
    SKEP_RETURN_IF_ERROR(hive::CheckOptions(given.metastore).status());
  if (!given.location.empty()) {
    SKEP_ASSIGN_OR_RETURN(options.location,
                          fs::NormalizeLocation(run.AbsolutePath(given.location)));
  }
  using iceberg::Loss;
  for (const Loss loss : {Loss::kNanoseconds, Loss::kInvalidUtf8, Loss::kUnion}) {
    if (std::ranges::count(given.accepted_losses, LossName(loss)) > 0)
      options.accepted.insert(loss);
  }
  options.on_warning = [&run](const std::string& message) { run.Warn(message); };
  options.poll = [&run] {
    return run.io().interrupted ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  return options;
}

std::string SyncSummary(const iceberg::SyncOptions& options, const iceberg::SyncResult& done) {
  const std::string target = options.target.ToString();
  if (!done.published)
    return fmt::format("{} is up to date with {}", target, Counted(done.rows, "row"));
  std::string text = fmt::format("{} {} as {}: {} added, {} deleted",
                                 options.dry_run ? "would publish" : "published",
                                 Counted(done.rows, "row"),
                                 target,
                                 done.added_rows,
                                 done.deleted_rows);
  if (!options.copy_orc) return text;
  return fmt::format("{}; {} copied as ORC, {} written as Parquet",
                     text,
                     Counted(done.copied_files, "file"),
                     done.written_files);
}

// Returns the exit code.
absl::StatusOr<int> PrintSynced(Run& run,
                                const iceberg::SyncOptions& options,
                                const iceberg::SyncResult& done,
                                bool cutover) {
  std::string text;
  Json losses = Json::array();
  bool refused = false;
  for (const auto& [place, values] : done.losses) {
    const auto& [column, loss] = place;
    const bool accepted = options.accepted.contains(loss);
    refused |= !accepted;
    losses.push_back(
        {{"column", column}, {"loss", LossName(loss)}, {"values", values}, {"accepted", accepted}});
    text += options.dry_run ? fmt::format("column `{}` {} ({}); {} --accept-loss {}\n",
                                          Printable(column),
                                          DescribeLoss(loss),
                                          Counted(values, "value"),
                                          accepted ? "accepted by" : "a sync needs",
                                          LossName(loss))
                            : fmt::format("column `{}`: {} changed, as --accept-loss {} allows\n",
                                          Printable(column),
                                          Counted(values, "value"),
                                          LossName(loss));
  }
  text += SyncSummary(options, done);
  const bool verified = options.verify && !options.dry_run;
  if (verified) text += "; counts and checksums match";
  if (options.verify && options.dry_run) text += "; a dry run neither verifies nor cuts over";
  if (cutover && !options.dry_run) text += "; " + options.source.ToString() + " is now read-only";
  SKEP_RETURN_IF_ERROR(PrintReply(run,
                                  {{"source", options.source.ToString()},
                                   {"target", options.target.ToString()},
                                   {"published", done.published},
                                   {"snapshotId", std::to_string(done.snapshot)},
                                   {"metadataLocation", done.metadata_location},
                                   {"rows", done.rows},
                                   {"addedRows", done.added_rows},
                                   {"deletedRows", done.deleted_rows},
                                   {"copiedFiles", done.copied_files},
                                   {"writtenFiles", done.written_files},
                                   {"losses", losses},
                                   {"verified", verified},
                                   {"dryRun", options.dry_run}},
                                  text + "\n"));
  run.io().out.flush();
  return refused ? kProblemsFound : kDone;
}

// Until it is interrupted, or fails in a way that the next sync would too.
absl::StatusOr<int> SyncEvery(Run& run,
                              client::Session& session,
                              const iceberg::SyncOptions& options,
                              std::chrono::milliseconds interval) {
  Context& io = run.io();
  for (bool first = true; !io.interrupted; first = false) {
    const MonoTime due = io.clock.MonoNow() + interval;
    const absl::StatusOr<iceberg::SyncResult> done = iceberg::Sync(session, io.fs, options);
    const absl::Status& status = done.status();
    if (done.ok()) {
      if (first || done->published)
        SKEP_RETURN_IF_ERROR(PrintSynced(run, options, *done, /*cutover=*/false).status());
    } else if (!io.interrupted) {
      const bool passing = client::IsWorthARetry(status) ||
                           client::IsWorthANewTransaction(status) ||
                           MetadataOf(status)["errno"] == "EHOSTUNREACH";
      if (first || !passing) return status;
      run.Warn(MessageOf(status) + "; trying again at the next sync");
    }
    while (!io.interrupted && io.clock.MonoNow() < due)
      io.clock.SleepUntil(std::min(due, io.clock.MonoNow() + std::chrono::milliseconds(50)), {});
  }
  return kDone;
}

absl::StatusOr<int> SyncAsAsked(Run& run,
                                const IcebergSync& given,
                                const iceberg::SyncOptions& options) {
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.streaming_session());
  if (!given.every.empty()) {
    SKEP_ASSIGN_OR_RETURN(const auto interval, SpanOption(given.every, "--every"));
    if (!options.dry_run) return SyncEvery(run, *session, options, interval);
  }
  const auto sync = given.cutover ? iceberg::CutOver : iceberg::Sync;
  SKEP_ASSIGN_OR_RETURN(const iceberg::SyncResult done, sync(*session, run.io().fs, options));
  return PrintSynced(run, options, done, given.cutover);
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const IcebergSync& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const iceberg::SyncOptions syncing, SyncOptionsOf(run, options));
  run.io().catch_interrupts(true);
  absl::StatusOr<int> code = SyncAsAsked(run, options, syncing);
  run.io().catch_interrupts(false);
  return code;
}

}  // namespace skep::cli
