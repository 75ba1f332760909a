#include "server/duties/cleaner.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/duties/checks/content_audit.h"
#include "server/duties/checks/file_audit.h"
#include "server/duties/checks/foreign_directories.h"
#include "server/duties/groups.h"
#include "server/duties/table_facts.h"
#include "storage/base/backoff.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/source_errors.h"

namespace skep::duties {
namespace {

std::string ProblemOf(const compact::CleanReport& report, const CompactionRow& row) {
  if (!report.failed.empty()) {
    const compact::CleanFailure& first = report.failed.front();
    return fmt::format("{} of {} removals failed, the first of {}: {}",
                       report.failed.size(),
                       report.failed.size() + report.removed.size(),
                       Printable(first.removal.name),
                       MessageOf(table::WithRepair(first.status, row.name, row.partition)));
  }
  return fmt::format("{} still exists after it was removed", Printable(report.left.front().name));
}

// Includes those that an interrupted pass has removed.
std::vector<std::string> ReplacedFiles(const state::CleanTask& task,
                                       acid::Listing listing,
                                       const FileSizes& recorded) {
  std::vector<std::string> paths;
  for (const acid::Removal& removal :
       acid::SelectObsolete(table::WithRecordedFiles(std::move(listing), recorded, task.write_ids),
                            task.write_ids,
                            VisibilityOf(task.table, task.txns),
                            task.row.highest_write_id)) {
    for (const auto& [path, size] : table::FilesUnder(recorded, removal.name)) {
      paths.push_back(path);
    }
  }
  return paths;
}

}  // namespace

Cleaner::Cleaner(
    Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
    : Duty({.name = "cleaner", .rest = options.interval}, port, executor, clock, fs),
      options_(std::move(options)) {}

void Cleaner::Pass() {
  cleaned_any_ = false;
  Ask<std::vector<CompactionId>>(
      [](state::State& state,
         state::Now now,
         state::Unit&) -> absl::StatusOr<std::vector<CompactionId>> {
        return state.compactions().ReadyToClean(now);
      },
      [this](absl::StatusOr<std::vector<CompactionId>> ready) {
        if (!ready.ok()) return Finish(ready.status());
        todo_.assign(ready->begin(), ready->end());
        NextEntry();
      });
}

absl::StatusOr<Cleaner::Task> Cleaner::BeginTask(state::State& state,
                                                 CompactionId id,
                                                 state::Now now,
                                                 state::Unit& unit) {
  Task task;
  SKEP_ASSIGN_OR_RETURN(task.clean, state.compactions().BeginClean(id, now, unit));
  if (!task.clean.pinned_by.empty()) return task;
  const TableId table = task.clean.table.id;
  SKEP_ASSIGN_OR_RETURN(task.now, state.catalog().View(table));
  const std::string& partition = task.clean.row.partition;
  SKEP_ASSIGN_OR_RETURN(task.record, state.files().RecordOf(table, partition));
  task.dropped =
      !partition.empty() && !state.catalog().HasPartition(task.now.table.name, partition);
  return task;
}

void Cleaner::BeginGroup() {
  const auto count = static_cast<ptrdiff_t>(std::min(todo_.size(), kMaxGroupSize));
  Ask<Group>(
      [ids = std::vector(todo_.begin(), todo_.begin() + count)](
          state::State& state, state::Now now, state::Unit& unit) {
        Group group;
        for (const CompactionId id : ids) {
          absl::StatusOr<Task> task = BeginTask(state, id, now, unit);
          // Ended meanwhile, dropped with its table, or refused (NO_CLEANUP): the state has said
          // so.
          const bool is_due = task.ok() && task->clean.pinned_by.empty();
          const bool is_large = is_due && !FitsInGroup(task->clean.table, task->record);
          if (is_large && !group.tasks.empty()) break;
          ++group.examined;
          if (is_due) group.tasks.push_back(*std::move(task));
          if (is_large) break;
        }
        return group;
      },
      [this](absl::StatusOr<Group> group) {
        if (!group.ok()) return Finish(group.status());
        todo_.erase(todo_.begin(), todo_.begin() + static_cast<ptrdiff_t>(group->examined));
        tasks_ = std::move(group->tasks);
        group_size_ = tasks_.size();
        syncs_.emplace();
        NextEntry();
      });
}

// Other duties run while the cleaner waits for the loop, which outdates the remaining tasks.
void Cleaner::ShortenGroup() {
  for (; !tasks_.empty(); tasks_.pop_back()) todo_.push_front(tasks_.back().clean.row.id);
}

void Cleaner::NextEntry() {
  if (!tasks_.empty() && !stopping()) {
    const Task task = std::move(tasks_.front());
    tasks_.pop_front();
    return CleanEntry(task);
  }
  if (!outcomes_.empty()) return EndGroup();
  todo_.empty() || stopping() ? Finish(absl::OkStatus()) : BeginGroup();
}

void Cleaner::CleanEntry(const Task& task) {
  const std::string dir = PartitionDirectory(task.clean.table.location, task.clean.row.partition);
  // The replaced files may be the only copy of rows that are missing from their replacement.
  absl::StatusOr<PartitionAudit> audit =
      AuditPartition(fs_, task.now, task.record, AuditMode::kVerify);
  if (!audit.ok()) return Retry(task.clean, dir, MessageOf(audit.status()));
  if (!audit->may_be_foreign) return CleanAudited(task, dir, *std::move(audit));
  ShortenGroup();
  AskStatus(
      [table = task.now.table, partition = task.record.partition, listing = audit->listing](
          state::State& state, state::Now, state::Unit&) {
        SKEP_RETURN_IF_ERROR(state.catalog().View(table.id).status());
        return SuspendIfAhead(state, table, partition, listing);
      },
      [this, task, dir, audit = *audit](const absl::Status& status) {
        status.ok() ? CleanAudited(task, dir, audit) : Retry(task.clean, dir, MessageOf(status));
      });
}

void Cleaner::CleanAudited(const Task& task, const std::string& dir, PartitionAudit audit) {
  update_ = std::move(audit.update);
  if (update_.damage && !update_.damage->ok()) {
    const std::string why = MessageOf(*update_.damage);
    if (!task.record.damaged.empty()) update_.damage.reset();  // it is known, or cleared by now
    return Retry(task.clean, dir, why);
  }
  if (update_.put.empty()) return Remove(task, dir, std::move(audit.listing));
  // History must know of every file that goes to the trash.
  Task recorded = task;
  recorded.record.files.insert(update_.put.begin(), update_.put.end());
  const state::RecordUpdate found{update_.table, update_.partition, std::exchange(update_.put, {})};
  ShortenGroup();
  AskStatus(
      [found](state::State& state, state::Now now, state::Unit& unit) {
        state.files().UpdateRecord(found, now, unit);
        return absl::OkStatus();
      },
      [this, recorded, dir, listing = std::move(audit.listing)](const absl::Status& status) {
        if (status.ok()) return Remove(recorded, dir, listing);
        update_ = {};
        Finish(status);
      });
}

void Cleaner::Remove(const Task& task, const std::string& dir, acid::Listing listing) {
  const absl::StatusOr<compact::CleanReport> report = [&] {
    const fs::SyncGroup::Scope scope(syncs_->IfWorthIt(group_size_), dir);
    return compact::Clean(fs_, RequestOf(task, dir));
  }();
  if (report.ok() && report->IsDone()) {
    FileSizes recorded = task.record.files;
    for (const std::string& path : update_.erase) recorded.erase(path);
    for (std::string& path : ReplacedFiles(task.clean, std::move(listing), recorded)) {
      update_.erase.push_back(std::move(path));
    }
  }
  if (report.ok()) {
    for (const auto& [path, checksum] : report->verified) {
      if (task.record.files.contains(path))
        checks_.push_back({RowOfRecord(task.now.table.id, task.record, path), checksum});
    }
    return Conclude(task.clean, dir, *report);
  }
  if (ReasonOf(report.status()) == ErrorReason::kShuttingDown) return Finish(absl::OkStatus());
  if (const auto row = EntryOfCorruptFile(report.status(), task.now.table, task.record)) {
    checks_.push_back({*row});
    return Retry(task.clean, dir, MessageOf(ChangedFileError(fs_, task.now.table, *row)));
  }
  Retry(task.clean, dir, MessageOf(report.status()));
}

compact::CleanRequest Cleaner::RequestOf(const Task& task, const std::string& dir) {
  const state::CleanTask& clean = task.clean;
  compact::CleanRequest request;
  request.directory = dir;
  request.kind = clean.table.kind;
  if (options_.use_trash || Retention::Of(clean.table.properties, {}).trash.count() > 0)
    request.trash_time = clock_.Now();
  request.expect_output = !clean.row.nothing_to_do;
  request.obsolete = compact::ObsoleteScope{
      clean.write_ids, VisibilityOf(clean.table, clean.txns), clean.row.highest_write_id};
  request.aborted =
      compact::AbortedScope{task.now.write_ids, VisibilityOf(clean.table, task.now.txns)};
  request.before_removal = [this, &clean, dir](const acid::Removal& removal) {
    return BeforeRemoval(clean, dir, removal);
  };
  request.format = clean.table.format;
  request.recorded = task.record;
  request.dropped = task.dropped;
  request.poll = [this] { return CheckNotStopping(); };
  return request;
}

absl::Status Cleaner::CheckNotStopping() const {
  if (!stopping()) return absl::OkStatus();
  return MakeError(ErrorReason::kShuttingDown, "the cleaner was told to stop");
}

// The proof is in the log before the bytes are gone.
absl::Status Cleaner::BeforeRemoval(const state::CleanTask& task,
                                    const std::string& dir,
                                    const acid::Removal& removal) {
  SKEP_RETURN_IF_ERROR(CheckNotStopping());
  Log(LogLevel::kInfo,
      "clean.delete",
      {{"path", fs::JoinPath(dir, removal.name)},
       {"because", removal.because},
       {"table", ObjectName(task.row.name, task.row.partition)},
       {"compaction_id", task.row.id.value()},
       {"no_snapshot_before_seq", task.row.published_seq.value()}});
  if (options_.before_removal) options_.before_removal(removal);
  return absl::OkStatus();
}

void Cleaner::Conclude(const state::CleanTask& task,
                       const std::string& dir,
                       const compact::CleanReport& report) {
  for (const std::string& name : report.unread_originals) {
    Log(LogLevel::kWarn,
        "clean.keep",
        {{"path", fs::JoinPath(dir, name)}, {"because", "no compaction is known to have read it"}});
  }
  if (!report.IsDone()) return Retry(task, dir, ProblemOf(report, task.row));
  Log(LogLevel::kInfo,
      "clean.done",
      {{"compaction_id", task.row.id.value()},
       {"table", ObjectName(task.row.name, task.row.partition)},
       {"removed", static_cast<int64_t>(report.removed.size())}});
  Report(task, {.id = task.row.id, .done = true, .error = "", .retry_at = {}});
}

void Cleaner::Retry(const state::CleanTask& task,
                    const std::string& dir,
                    const std::string& error) {
  const std::chrono::milliseconds delay =
      Backoff(task.row.clean_attempts, options_.retry, options_.max_retry);
  Log(LogLevel::kWarn,
      "clean.failed",
      {{"compaction_id", task.row.id.value()},
       {"path", dir},
       {"error", error},
       {"attempt", task.row.clean_attempts + 1},
       {"retry_ms", delay.count()}});
  Report(task,
         {.id = task.row.id, .done = false, .error = error, .retry_at = clock_.Now() + delay});
}

void Cleaner::Report(const state::CleanTask& task, state::FinishClean command) {
  outcomes_.push_back({std::move(command),
                       task.table.id,
                       task.table.location,
                       std::exchange(update_, {}),
                       std::exchange(checks_, {})});
  NextEntry();
}

void Cleaner::EndGroup() {
  // What is not stored is done again by the next pass.
  if (absl::Status synced = syncs_->Sync(); !synced.ok()) return Finish(std::move(synced));
  Ask<bool>(
      [outcomes = std::exchange(outcomes_, {})](
          state::State& state, state::Now now, state::Unit& unit) {
        bool cleaned_any = false;
        for (const auto& [command, table, location, update, checks] : outcomes) {
          // If the table has moved, the next pass cleans its copy.
          const TableRow* const current = state.catalog().FindTable(table);
          if (current != nullptr && current->location != location) continue;
          state.files().UpdateRecord(update, now, unit);
          for (const state::FileCheck& check : checks)
            state.files().NoteFileCheck(check, now, unit);
          // An entry that the state refuses has ended.
          cleaned_any |=
              state.compactions().FinishCleaning(command, now, unit).ok() && command.done;
        }
        return cleaned_any;
      },
      [this](const absl::StatusOr<bool>& cleaned_any) {
        if (!cleaned_any.ok()) return Finish(cleaned_any.status());
        cleaned_any_ |= *cleaned_any;
        NextEntry();
      });
}

void Cleaner::Finish(absl::Status status) {
  tasks_.clear();
  outcomes_.clear();
  syncs_.reset();
  // Of each object only the oldest entry is ready: the next one may be now.
  const auto next = cleaned_any_ ? PassResult::Next::kGoOn : PassResult::Next::kRest;
  EndPass({std::move(status), next});
}

}  // namespace skep::duties
