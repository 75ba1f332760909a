#include "server/duties/attempt.h"

#include <algorithm>
#include <future>
#include <optional>
#include <vector>

#include "server/duties/abandoned_work.h"
#include "server/duties/ask.h"
#include "server/duties/checks/content_audit.h"
#include "server/duties/reader_exclusion.h"
#include "server/duties/table_facts.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/checked_file_system.h"
#include "storage/fs/location.h"
#include "storage/fs/metered_file_system.h"
#include "storage/model/errors.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/source_errors.h"

namespace skep::duties {
namespace {

constexpr std::string_view kStepPublished = "published";

// What no repetition would change: the object is not compacted by Skep. Everything else is a
// failure.
bool IsRefusal(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kNotSupported || reason == ErrorReason::kLegacyLayout;
}

CompactionState OutcomeOf(const absl::Status& error) {
  const std::string state = MetadataOf(error)["state"];  // if the server has ended the claim
  if (ReasonOf(error) == ErrorReason::kShuttingDown || state == "INITIATED")
    return CompactionState::kInitiated;
  return IsRefusal(error) || state == "REFUSED" ? CompactionState::kRefused
                                                : CompactionState::kFailed;
}

bool WillBeResumed(const absl::Status& error) {
  return ReasonOf(error) == ErrorReason::kShuttingDown ||
         (IsClaimLost(error) && MetadataOf(error)["state"] != "CANCELLED");
}

int64_t MillisecondsSince(const Clock& clock, MonoTime began) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(clock.MonoNow() - began).count();
}

// Unset if they cannot be listed; the server then records them later.
std::optional<FileSizes> ListOutputs(fs::FileSystem& fs,
                                     const compact::CompactionRequest& request,
                                     const std::vector<std::string>& outputs) {
  FileSizes files;
  for (const std::string& output : outputs) {
    absl::StatusOr<FileSizes> listed = table::ListDataFiles(
        fs, request.directory, acid::ParseDirName(output).value().value(), request.kind);
    if (!listed.ok()) return std::nullopt;
    files.merge(*listed);
  }
  table::AddFingerprints(fs, request.directory, files);
  // Each output has a manifest, so one without a fingerprint could not be read.
  const bool complete = std::ranges::all_of(outputs, [&](const std::string& output) {
    const auto fingerprint = files.find(output + "/");
    return fingerprint != files.end() && fingerprint->second > 0;
  });
  return complete ? std::optional(files) : std::nullopt;
}

std::string DescribeFailure(const absl::Status& error,
                            const CompactionRow& row,
                            const compact::CompactionRequest& request) {
  // For the tables of a metastore there is no record of files, and so no repair.
  if (table::IsDamage(error) && request.recorded.next_write_id.is_none())
    return MessageOf(error) + "; restore the file, or take it out if it is not the table's";
  return MessageOf(table::WithRepair(error, row.name, row.partition));
}

}  // namespace

Worker::Attempt::Attempt(Worker& worker, state::ClaimedCompaction claimed, bool alone)
    : worker_(worker),
      claimed_(std::move(claimed)),
      watch_(std::make_shared<ClaimWatch>(queue_, clock_, row_.id, row_.claim, options_.beat)),
      request_(JobOf(fs_, claimed_)) {
  request_.threads = alone ? options_.threads : 1;
  request_.install_later = !alone;
  request_.on_progress = [this](const compact::CompactionProgress& p) { return Progress(p.bytes); };
  request_.on_planned = [this](fs::FileSystem& listed) {
    // One stale listing is no damage.
    if (!VerifyFiles(listed).ok()) refusal_ = VerifyFiles(fs_);
  };
  request_.at_step = options_.at_step;
  request_.exclude_readers = [this] {
    return ExcludeReaders(
        queue_, clock_, {row_.id, row_.claim, bytes_}, [this] { return Progress(bytes_); });
  };
  if (!alone || !options_.min_checkpoint_bytes) return;
  request_.id = row_.id;
  request_.min_checkpoint_bytes = *options_.min_checkpoint_bytes;
  if (row_.claim > 1) request_.earlier = compact::FindCheckpoint(fs_, request_.directory, row_.id);
  // This worker has stalled, and another has the claim.
  if (request_.earlier && request_.earlier->txn >= row_.txn) request_.earlier.reset();
}

absl::Status Worker::Attempt::Progress(const CompactionBytes& bytes) {
  if (worker_.pacer_.stopping()) {
    return MakeError(ErrorReason::kShuttingDown,
                     "the worker was stopped; another one will take over");
  }
  SKEP_RETURN_IF_ERROR(refusal_);
  bytes_ = bytes;
  return watch_->Beat(bytes);
}

// It returns early if the job must end, which the job finds out at its next Progress.
void Worker::Attempt::Spend(int64_t bytes, int64_t least) {
  using std::chrono::milliseconds;
  const auto goes_on = [this] { return !worker_.pacer_.stopping() && watch_->Beat({}).ok(); };
  unpaid_ += bytes;
  if (unpaid_ < least || !goes_on()) return;
  const int64_t due = unpaid_.exchange(0);
  if (due == 0) return;  // another thread is paying
  std::promise<milliseconds> promise;
  std::future<milliseconds> pause = promise.get_future();
  const milliseconds alone(due * 1000 / claimed_.budget);  // if the server cannot be asked
  queue_.Spend(row_.id, due, [alone, promise = std::move(promise)](const auto& answer) mutable {
    promise.set_value(answer.value_or(alone));
  });
  pause.wait();
  const MonoTime until = clock_.MonoNow() + pause.get();
  while (clock_.MonoNow() < until && goes_on())
    clock_.SleepUntil(std::min<MonoTime>(until, clock_.MonoNow() + milliseconds(100)), {});
}

absl::Status Worker::Attempt::VerifyFiles(fs::FileSystem& fs) {
  damaged_ = false;
  if (!claimed_.files) return absl::OkStatus();
  const TableRow& table = claimed_.table;
  const std::string dir = PartitionDirectory(table.location, claimed_.row.partition);
  SKEP_ASSIGN_OR_RETURN(const std::vector<table::FileProblem> problems,
                        table::FindFileProblems(fs,
                                                dir,
                                                table.kind,
                                                *claimed_.files,
                                                claimed_.write_ids,
                                                VisibilityOf(table, claimed_.txns)));
  damaged_ = !problems.empty();
  if (!damaged_) return absl::OkStatus();
  return problems.front().ToStatus(dir, table.name, claimed_.row.partition);
}

// An intact file can be refused as corrupt too, for example if it repeats another's row ids.
void Worker::Attempt::BlameContents(const absl::Status& error) {
  const auto row = EntryOfCorruptFile(error, claimed_.table, claimed_.files.value_or(FileRecord()));
  if (!row) return;
  const auto verified =
      table::VerifyFile(fs_, FileToVerifyOf(claimed_.table, *row), [this] { return Progress({}); });
  if (ReasonOf(verified.status()) != ErrorReason::kCorruptFile) return;
  damaged_file_ = row->path;
  refusal_ = ChangedFileError(fs_, claimed_.table, *row);
}

void Worker::Attempt::Merge(fs::SyncGroup* syncs) {
  Log(LogLevel::kInfo,
      "compaction.start",
      {{"compaction_id", row_.id.value()},
       {"table", ObjectName(row_.name, row_.partition)},
       {"type", CompactionTypeName(row_.type)},
       {"txn_id", row_.txn.value()},
       {"highest_write_id", row_.highest_write_id.value()}});
  const TxnId spared = request_.earlier ? request_.earlier->txn : TxnId();
  RemoveAbandonedWork(fs_, request_.directory, claimed_.txns, spared);
  const fs::SyncGroup::Scope scope(syncs, request_.directory);
  const int64_t step = std::max<int64_t>(claimed_.budget / 10, 1);
  fs::MeteredFileSystem metered(fs_, step, [&](int64_t bytes) { Spend(bytes, step); });
  result_ = options_.merge(claimed_.budget > 0 ? metered : fs_, request_);
  Spend(0, 1);
  if (!result_.ok() && !request_.id.is_none() && !WillBeResumed(result_.status())) {
    const std::string scratch = acid::CompactorTempDirName(row_.txn);
    fs_.RemoveTree(fs::JoinPath(request_.directory, scratch)).IgnoreError();  // or the sweeper will
  }
  if (refusal_.ok() && ReasonOf(result_.status()) == ErrorReason::kCorruptFile) {
    // The record explains a file that is cut short better than its format can.
    if (const absl::Status verified = VerifyFiles(fs_); damaged_) refusal_ = verified;
    if (!damaged_) BlameContents(result_.status());
  }
}

// A job that is refused ends at its next Progress, and so before it installs anything.
void Worker::Attempt::NoteSync(const absl::Status& status) {
  if (result_.ok()) refusal_.Update(status);
}

void Worker::Attempt::Install(fs::SyncGroup* syncs) {
  if (result_.ok() && result_->awaits_install) {
    const fs::SyncGroup::Scope scope(syncs, request_.directory);
    const absl::Status status = compact::InstallCompaction(fs_, request_, *result_);
    if (!status.ok()) result_ = status;
  }
  if (result_.ok() && refusal_.ok() && result_->plan.outcome != compact::PlanOutcome::kNothing)
    PreparePublication();
}

void Worker::Attempt::Report(Pacer::Finished finished) {
  finished_ = std::move(finished);
  if (!refusal_.ok()) return GiveUp(CompactionState::kFailed, MessageOf(refusal_));
  if (const absl::Status& error = result_.status(); !error.ok()) {
    return GiveUp(OutcomeOf(error), DescribeFailure(error, row_, request_));
  }
  if (result_->plan.outcome == compact::PlanOutcome::kNothing)
    return GiveUp(CompactionState::kRefused, result_->plan.because, !result_->plan.held_back);
  Publish(1);
}

void Worker::Attempt::PreparePublication() {
  merged_ = clock_.MonoNow();
  if (request_.waits_for_commit()) {
    for (const std::string& name : result_->outputs) {
      unpublished_.push_back(fs::JoinPath(request_.directory, name));
    }
  }
  Log(LogLevel::kInfo,
      "compaction.merged",
      {{"compaction_id", row_.id.value()},
       {"outputs", JoinText(result_->outputs, ",")},
       {"rows_read", result_->totals.rows_read},
       {"rows_written", result_->totals.rows_written},
       {"deletes_written", result_->totals.deletes_written},
       {"bytes_copied", result_->bytes.copied},
       {"bytes_rewritten", result_->bytes.rewritten},
       {"bytes_written", result_->totals.bytes_written},
       {"took_ms", MillisecondsSince(clock_, began_)}});
  // Listing thousands of files on S3 can take longer than the lease.
  fs::CheckedFileSystem renewing(fs_, [&](const std::string&, fs::PathUse) {
    watch_->Beat(result_->bytes).IgnoreError();  // the publication finds out
    return absl::OkStatus();
  });
  publication_ = {.id = row_.id,
                  .claim = row_.claim,
                  .highest_write_id = result_->plan.highest_write_id,
                  .bytes = result_->bytes,
                  .nothing_to_do = result_->plan.outcome != compact::PlanOutcome::kMerge,
                  .promoted = result_->plan.type != row_.type,
                  .files = ListOutputs(renewing, request_, result_->outputs),
                  .checksums = result_->checksums};
}

void Worker::Attempt::Publish(int attempt) {
  queue_.Publish(publication_,
                 OnExecutor(worker_.executor_, [this, attempt](const absl::Status& status) {
                   Published(status, attempt);
                 }));
}

void Worker::Attempt::Published(const absl::Status& status, int attempt) {
  if (status.ok()) {
    if (options_.at_step) options_.at_step(kStepPublished);
    Log(LogLevel::kInfo,
        "compaction.done",
        {{"compaction_id", row_.id.value()},
         {"table", ObjectName(row_.name, row_.partition)},
         {"highest_write_id", publication_.highest_write_id.value()},
         {"took_ms", MillisecondsSince(clock_, began_)}});
    return Finish(absl::OkStatus(), PassResult::Next::kGoOn);
  }
  if (IsClaimLost(status)) {
    // An earlier attempt may have succeeded and its entry left the history since.
    if (attempt > 1) unpublished_.clear();
    // Its transaction ended without it: nobody will ever see what was made, and the name says whose
    // it is.
    for (const std::string& output : unpublished_) {
      const absl::Status removed = fs_.RemoveTree(output);
      if (removed.ok()) continue;
      Log(LogLevel::kWarn,
          "compaction.leftover",
          {{"path", output}, {"error", MessageOf(removed)}});
    }
    return GiveUp(OutcomeOf(status), MessageOf(status));
  }
  if (ReasonOf(status) == ErrorReason::kTxnOpen) return WaitForWriters(status, attempt);
  // Not known to have happened, and not known not to: asking again is safe, removing anything is
  // not.
  const bool transient = WasNotTaken(status) || absl::IsDeadlineExceeded(status) ||
                         ReasonOf(status) == ErrorReason::kOutcomeUnknown;
  if (!transient || attempt >= options_.publish_attempts || worker_.pacer_.stopping()) {
    return Finish(status, PassResult::Next::kRest);
  }
  worker_.executor_.PostAt(clock_.MonoNow() + options_.retry,
                           [this, attempt] { Publish(attempt + 1); });
}

// It waits as long as it has worked, and at least a minute. The sweeper removes its output then.
void Worker::Attempt::WaitForWriters(const absl::Status& why, int attempt) {
  const MonoTime now = clock_.MonoNow();
  const auto patience = std::max<MonoTime::duration>(merged_ - began_, std::chrono::minutes(1));
  if (now - merged_ > patience || worker_.pacer_.stopping())
    return GiveUp(CompactionState::kInitiated, "it did not commit: " + MessageOf(why));
  worker_.executor_.PostAt(now + std::chrono::milliseconds(50),
                           [this, attempt] { Publish(attempt); });
}

void Worker::Attempt::GiveUp(CompactionState state,
                             const std::string& message,
                             bool nothing_to_do) {
  Log(state == CompactionState::kFailed ? LogLevel::kWarn : LogLevel::kInfo,
      state == CompactionState::kFailed    ? "compaction.failed"
      : state == CompactionState::kRefused ? "compaction.refused"
                                           : "compaction.given_back",
      {{"compaction_id", row_.id.value()},
       {"table", ObjectName(row_.name, row_.partition)},
       {"reason", message},
       {"took_ms", MillisecondsSince(clock_, began_)}});
  auto finish = [this](const absl::Status& status) {
    // A lost claim has ended already. A worker that loses claims rests before it takes another.
    if (IsClaimLost(status)) return Finish(absl::OkStatus(), PassResult::Next::kRest);
    Finish(status, PassResult::Next::kGoOn);
  };
  queue_.Fail({row_.id,
               row_.claim,
               state,
               message,
               nothing_to_do,
               damaged_,
               damaged_file_,
               compact::NeedsWriteId(result_.status()),
               ReasonOf(refusal_.ok() ? result_.status() : refusal_)},
              OnExecutor(worker_.executor_, finish));
}

void Worker::Attempt::Finish(absl::Status status, PassResult::Next next) {
  std::exchange(finished_, nullptr)({std::move(status), next});
}

}  // namespace skep::duties
