#include <string>
#include <thread>

#include <absl/synchronization/notification.h>
#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/interrupts.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "client/cli/output/print.h"
#include "client/cli/output/terminal.h"
#include "client/cli/rows/ingest_options.h"
#include "skep/stream_writer.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

// One line on a terminal, rewritten in place.
class IngestProgressLine {
 public:
  IngestProgressLine(Run& run, const std::vector<std::string>& inputs)
      : io_(run.io()), enabled_(io_.err_is_terminal && !run.global().quiet) {
    for (const std::string& path : inputs) {
      if (const auto info = io_.fs.Stat(path); info.ok()) total_bytes_ += info->size;
    }
  }

  void Show(const ingest::IngestProgress& progress) {
    if (!enabled_ || io_.clock.MonoNow() < due_) return;
    due_ = io_.clock.MonoNow() + std::chrono::milliseconds(200);
    std::string line = Counted(progress.rows, "row");
    if (progress.transactions > 0) line += fmt::format(", {} committed", progress.committed_rows);
    if (progress.skipped_rows > 0) line += fmt::format(", {} skipped", progress.skipped_rows);
    if (progress.bytes_read > 0) line += ", " + FormatBytes(progress.bytes_read);
    if (progress.bytes_read > 0 && total_bytes_ >= progress.bytes_read) {
      line += fmt::format(" ({}%)", 100 * progress.bytes_read / total_bytes_);
    }
    io_.err << ClearLine << line << std::flush;
  }

  void Clear() {
    if (enabled_) io_.err << ClearLine << std::flush;
  }

 private:
  Context& io_;
  const bool enabled_;
  int64_t total_bytes_ = 0;
  MonoTime due_;
};

// An interrupted ingest stops waiting for a lock, but finishes any other call to the server, which
// may take until --timeout. After a few seconds of that, the process ends.
class InterruptWatcher {
 public:
  explicit InterruptWatcher(Run& run) : thread_([this, &run] { WatchInterrupts(run); }) {}
  ~InterruptWatcher() {
    done_.Notify();
    thread_.join();
  }
  InterruptWatcher(const InterruptWatcher&) = delete;
  InterruptWatcher& operator=(const InterruptWatcher&) = delete;

  // A stream has nobody to start it again, so it waits for as long as it takes.
  void SetLockWaits(Run& run, ingest::IngestOptions& options) const {
    client::LockOptions lock = run.lock_options();
    if (options.is_stream() && !run.global().timeout) lock.wait = client::kStreamLockWait;
    lock.stop = stop_.get_token();
    options.append_lock = options.overwrite_lock = lock;
    if (options.merge) options.merge->lock = lock;
  }

 private:
  void WatchInterrupts(Run& run) {
    while (!run.io().interrupted) {
      if (done_.WaitForNotificationWithTimeout(absl::Milliseconds(100))) return;
    }
    stop_.request_stop();
    if (!done_.WaitForNotificationWithTimeout(kTimeToAbort)) EndWithoutAbort(run);
  }

  std::stop_source stop_;
  absl::Notification done_;
  std::thread thread_;
};

absl::Status PrintIngested(Run& run,
                           const ingest::IngestOptions& ingesting,
                           const ingest::IngestProgress& done,
                           bool created) {
  const bool dry_run = ingesting.dry_run;
  const std::string table = ingesting.table.ToString();
  std::string text = fmt::format("{} {} into {} in {}",
                                 dry_run ? "would ingest" : "ingested",
                                 Counted(done.rows, "row"),
                                 table,
                                 Counted(done.transactions, "transaction"));
  if (done.skipped_rows > 0) {
    text += "; skipped " + Counted(done.skipped_rows, "row") + " ingested earlier";
  }
  Json reply = {{"table", table},
                {"created", created},
                {"rows", done.rows},
                {"skippedRows", done.skipped_rows},
                {"transactions", done.transactions},
                {"dryRun", dry_run}};
  if (ingesting.merge) {
    const auto [inserted, updated, deleted] = done.merged;
    text += fmt::format("; {} inserted, {} updated, {} deleted", inserted, updated, deleted);
    reply["merged"] = {{"inserted", inserted}, {"updated", updated}, {"deleted", deleted}};
  }
  return PrintReply(run, reply, text + "\n");
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Ingest& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  if (!options.kafka.brokers.empty()) return IngestFromKafka(run, options);
  SKEP_ASSIGN_OR_RETURN(ingest::IngestOptions ingesting, IngestOptionsOf(run, options));
  const bool dry_run = ingesting.dry_run;
  IngestProgressLine line(run, ingesting.inputs);
  bool created = false;
  ingesting.input.on_warning = [&](const std::string& message) {
    line.Clear();
    run.Warn(message);
  };
  ingesting.on_create = [&](const client::TableSpec& spec) {
    created = true;
    line.Clear();
    run.Say(DescribeNewTable(spec, dry_run));
  };
  // Until the first call Ctrl-C ends the process, which may be waiting for a pipe's first line.
  bool catching = false;
  ingesting.on_progress = [&](const ingest::IngestProgress& progress) {
    if (!std::exchange(catching, true)) run.io().catch_interrupts(true);
    line.Show(progress);
    return run.io().interrupted ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.streaming_session());
  const auto done = [&] {
    const InterruptWatcher watcher(run);
    watcher.SetLockWaits(run, ingesting);
    return session->Ingest(ingesting);
  }();
  run.io().catch_interrupts(false);
  line.Clear();
  if (ReasonOf(done.status()) == ErrorReason::kTxnAborted && run.io().interrupted)
    return absl::CancelledError("interrupted");
  SKEP_RETURN_IF_ERROR(done.status());
  SKEP_RETURN_IF_ERROR(PrintIngested(run, ingesting, *done, created));
  return kDone;
}

}  // namespace skep::cli
