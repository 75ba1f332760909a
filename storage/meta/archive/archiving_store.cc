#include "storage/meta/archive/archiving_store.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <optional>
#include <utility>
#include <variant>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>
#include <absl/synchronization/notification.h>
#include <absl/time/time.h>

#include "storage/base/backoff.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/thread_executor.h"
#include "storage/fs/location.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/meta/archive/archive_writer.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr int64_t kArchivedFileBytes = int64_t{4} << 20;
// Between two attempts at a backup, and two looks at a directory that has none.
constexpr std::chrono::seconds kLongestPause{30};

std::atomic<int> running_archivers = 0;

CommitSeq SequenceOf(const Effects& effects) {
  for (auto it = effects.rbegin(); it != effects.rend(); ++it) {
    if (const auto* put = std::get_if<Put<CounterRow>>(&*it)) return put->row.seq;
  }
  return {};
}

}  // namespace

// What the store shares with its thread, which may outlive it.
class ArchivingStore::Archiver {
 public:
  Archiver(MetaStore& store, const StoreBackend& backend, Options options)
      : options_(std::move(options)),
        clock_(*options_.clock),
        store_{backend, options_.store_path, store.id()},
        term_(store.term()) {}

  void Loaded(const CounterRow& counters) ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    if (std::exchange(loaded_, true)) return;
    last_ = counters.seq;
    behind_since_ = clock_.Now();
    // The daemon before this one may still be writing its generation.
    if (term_ == nullptr) resume_at_ = counters;
  }

  void Record(const Effects& effects) ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    const CommitSeq before = std::exchange(last_, SequenceOf(effects));
    if (!recording_) return;
    const Timestamp now = clock_.Now();
    if (status_.seq == before) behind_since_ = now;
    if (!record_.Encode(effects).ok()) return;  // leaves a gap, which is closed like any other
    if (buffer_.empty() || buffer_.back().last != before ||
        std::ssize(buffer_.back().records) >= kArchivedFileBytes) {
      buffer_.push_back({.before = before, .first_time = now});
    }
    BatchRun& run = buffer_.back();
    run.records += record_.Seal(store_.id, before);
    run.last = last_;
    run.last_time = now;
    buffered_bytes_ += record_.size();
    while (buffered_bytes_ > options_.buffer_bytes) TakeOldest();
  }

  void Configure(const std::string& directory, int64_t keep) ABSL_LOCKS_EXCLUDED(mutex_) {
    // A remote directory must not delay the start.
    const Timestamp newest =
        fs::IsUri(directory) ? Timestamp()
                             : LastBackupTime(local_, store_.path, directory).value_or(Timestamp());
    const absl::MutexLock lock(&mutex_);
    keep_ = keep;
    if (std::exchange(directory_, directory) != directory) status_ = {};
    if (!fs::IsUri(directory)) status_.last_backup = newest;
  }

  ArchiveStatus status() const ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    ArchiveStatus status = status_;
    status.directory = directory_;
    if (status.enabled && status.seq < last_)
      status.lag = std::max(clock_.Now() - behind_since_, status.lag);
    return status;
  }

  absl::StatusOr<Backup> BackUp() ABSL_LOCKS_EXCLUDED(writer_mutex_, mutex_) {
    if (backing_up_.exchange(true))
      return MakeError(ErrorReason::kStoreBusy, "another backup is running");
    absl::StatusOr<Backup> backup = BackUpAndArchive();
    backing_up_ = false;
    return backup;
  }

  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(writer_mutex_, mutex_) {
    SetThreadName("skep-archive");
    for (bool closing = false; !closing;) {
      closing = stop.stop_requested();
      const MonoTime next = clock_.MonoNow() + options_.interval;
      {
        const absl::MutexLock lock(&writer_mutex_);
        ArchiveWriter& writer = Writer();
        Note(writer, closing ? Flush(writer) : Archive(writer));
      }
      clock_.SleepUntil(next, stop);
    }
    finished_.Notify();
  }

  // Returns whether the thread has finished. It no longer uses the store either way.
  bool AwaitEnd() ABSL_LOCKS_EXCLUDED(mutex_) {
    const bool finished =
        finished_.WaitForNotificationWithTimeout(absl::FromChrono(options_.close_timeout));
    const absl::MutexLock lock(&mutex_);
    closed_ = true;
    return finished;
  }

 private:
  BatchRun TakeOldest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    BatchRun run = std::move(buffer_.front());
    buffer_.pop_front();
    buffered_bytes_ -= std::ssize(run.records);
    return run;
  }

  ArchiveWriter& Writer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    const absl::MutexLock lock(&mutex_);
    if (writer_ && writer_->directory() == directory_) return *writer_;
    next_attempt_ = {};
    failed_attempts_ = 0;
    had_backup_ = false;
    base_error_ = absl::OkStatus();
    return writer_.emplace(fs::IsUri(directory_) ? *options_.remote : local_, store_, directory_);
  }

  // From here on every write batch is buffered, so the backup and the buffer leave no gap.
  BackupRequest RequestBackup() ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    if (!std::exchange(recording_, true)) behind_since_ = clock_.Now();
    return {.keep = keep_, .seq = last_, .now = clock_.Now()};
  }

  absl::StatusOr<Backup> BackUpAndArchive() ABSL_LOCKS_EXCLUDED(writer_mutex_, mutex_) {
    const absl::MutexLock lock(&writer_mutex_);
    ArchiveWriter& writer = Writer();
    Flush(writer).IgnoreError();  // the backup includes these batches
    const BackupRequest request = RequestBackup();
    SKEP_ASSIGN_OR_RETURN(Backup backup, writer.BackUp(request));
    NoteBackup(writer, request.now);
    Note(writer, BeginGeneration(writer, backup, request));
    return backup;
  }

  absl::Status Archive(ArchiveWriter& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    SKEP_RETURN_IF_ERROR(Flush(writer));
    if (writer.archived() && !writer.HasOutgrownBase()) return absl::OkStatus();
    if (clock_.MonoNow() < next_attempt_) return base_error_;
    SKEP_ASSIGN_OR_RETURN(const std::optional<Timestamp> newest, writer.Inspect());
    if (!newest) return WaitForBackup(writer);
    NoteBackup(writer, *newest);
    if (const std::optional<CounterRow> counters = TakeResumePoint()) {
      SKEP_RETURN_IF_ERROR(writer.Resume(*counters));
      if (writer.archived()) return Flush(writer);
    }
    return BeginGeneration(writer, std::nullopt, RequestBackup());
  }

  absl::Status WaitForBackup(const ArchiveWriter& writer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    if (had_backup_) {
      return MakeError(ErrorReason::kStorageUnwritable,
                       Printable(writer.directory()) +
                           " has lost its backups; mount it, or run `skepctl backup`");
    }
    next_attempt_ = clock_.MonoNow() + kLongestPause;
    const absl::MutexLock lock(&mutex_);
    recording_ = false;
    resume_at_.reset();
    while (!buffer_.empty()) TakeOldest();
    return absl::OkStatus();
  }

  std::optional<CounterRow> TakeResumePoint() ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    return std::exchange(resume_at_, std::nullopt);
  }

  absl::Status BeginGeneration(ArchiveWriter& writer,
                               const std::optional<Backup>& backup,
                               const BackupRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    TakeResumePoint();
    base_error_ = writer.BeginGeneration(backup, request, [this] { return CheckStillActive(); });
    if (!base_error_.ok()) {
      next_attempt_ =
          clock_.MonoNow() + Backoff(failed_attempts_++, options_.interval, kLongestPause);
      return base_error_;
    }
    next_attempt_ = {};
    failed_attempts_ = 0;
    SKEP_RETURN_IF_ERROR(Flush(writer));
    if (const absl::Status pruned = writer.Prune(request.keep); !pruned.ok())
      Log(LogLevel::kWarn, "archive.prune_failed", {{"error", MessageOf(pruned)}});
    return absl::OkStatus();
  }

  absl::Status CheckStillActive() const ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    if (closed_) return MakeError(ErrorReason::kShuttingDown, "the store is closed");
    return term_ != nullptr ? term_->lease().Check() : absl::OkStatus();
  }

  // Writes what is buffered now, or ends the generation at a gap. A run that fails is repeated
  // unchanged, because its file may exist.
  absl::Status Flush(ArchiveWriter& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    CommitSeq goal;
    {
      const absl::MutexLock lock(&mutex_);
      goal = last_;
    }
    while (writer.archived().value_or(goal) < goal) {
      if (!writing_) {
        const absl::MutexLock lock(&mutex_);
        if (!buffer_.empty()) writing_ = TakeOldest();
      }
      if (!writing_) {
        writer.EndGeneration();
        break;
      }
      SKEP_RETURN_IF_ERROR(writer.Append(*writing_));
      if (!writer.archived()) break;
      writing_.reset();
      NoteProgress(writer);
    }
    return absl::OkStatus();
  }

  void NoteBackup(const ArchiveWriter& writer, Timestamp time)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    had_backup_ = true;
    const absl::MutexLock lock(&mutex_);
    if (writer.directory() != directory_) return;
    status_.enabled = true;
    status_.last_backup = std::max(status_.last_backup, time);
  }

  void NoteProgress(const ArchiveWriter& writer) ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    const CommitSeq archived = writer.archived().value_or(status_.seq);
    if (writer.directory() != directory_ || archived == status_.seq) return;
    status_.seq = archived;
    behind_since_ = buffer_.empty() ? clock_.Now() : buffer_.front().first_time;
  }

  void Note(const ArchiveWriter& writer, const absl::Status& outcome)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_mutex_) {
    NoteProgress(writer);
    if (!outcome.ok() && !failing_)
      Log(LogLevel::kError, "archive.failed", {{"error", MessageOf(outcome)}});
    if (outcome.ok() && failing_ && writer.archived()) Log(LogLevel::kInfo, "archive.recovered");
    failing_ = !outcome.ok();
    const absl::MutexLock lock(&mutex_);
    if (writer.directory() != directory_) return;
    status_.enabled = had_backup_ || failing_;
    status_.error = outcome;
  }

  const Options options_;
  Clock& clock_;
  fs::PosixFileSystem local_{fs::NewFileAccess::kPrivate};
  const ArchiveWriter::Store store_;
  std::atomic<bool> backing_up_ = false;
  absl::Notification finished_;

  // Held during file work, which the appending thread never waits for.
  absl::Mutex writer_mutex_;
  std::optional<ArchiveWriter> writer_ ABSL_GUARDED_BY(writer_mutex_);
  std::optional<BatchRun> writing_ ABSL_GUARDED_BY(writer_mutex_);
  bool had_backup_ ABSL_GUARDED_BY(writer_mutex_) = false;
  bool failing_ ABSL_GUARDED_BY(writer_mutex_) = false;
  absl::Status base_error_ ABSL_GUARDED_BY(writer_mutex_);
  int64_t failed_attempts_ ABSL_GUARDED_BY(writer_mutex_) = 0;
  MonoTime next_attempt_ ABSL_GUARDED_BY(writer_mutex_);

  mutable absl::Mutex mutex_ ABSL_ACQUIRED_AFTER(writer_mutex_);
  Term* const term_;  // valid until `closed_`
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
  bool loaded_ ABSL_GUARDED_BY(mutex_) = false;
  bool recording_ ABSL_GUARDED_BY(mutex_) = true;  // until the directory proves to have no backup
  std::string directory_ ABSL_GUARDED_BY(mutex_);
  int64_t keep_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<CounterRow> resume_at_ ABSL_GUARDED_BY(mutex_);
  CommitSeq last_ ABSL_GUARDED_BY(mutex_);
  RecordWriter record_ ABSL_GUARDED_BY(mutex_);
  std::deque<BatchRun> buffer_ ABSL_GUARDED_BY(mutex_);
  int64_t buffered_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  Timestamp behind_since_ ABSL_GUARDED_BY(mutex_){};
  ArchiveStatus status_ ABSL_GUARDED_BY(mutex_);
};

ArchivingStore::ArchivingStore(std::unique_ptr<MetaStore> store,
                               const StoreBackend& backend,
                               Options options)
    : store_(std::move(store)),
      archiver_(std::make_shared<Archiver>(*store_, backend, std::move(options))) {}

ArchivingStore::~ArchivingStore() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  if (archiver_->AwaitEnd()) return;  // `thread_` joins
  Log(LogLevel::kWarn, "archive.unfinished", {{"seq", status().seq.value()}});
  thread_.detach();
}

bool ArchivingStore::AnyThreadIsRunning() { return running_archivers > 0; }

void ArchivingStore::Configure(const std::string& directory, int64_t keep) {
  archiver_->Configure(directory, keep);
  if (thread_.joinable()) return;
  ++running_archivers;
  thread_ = std::jthread([archiver = archiver_](const std::stop_token& stop) {
    archiver->Run(stop);
    --running_archivers;
  });
}

absl::StatusOr<Backup> ArchivingStore::BackUp() { return archiver_->BackUp(); }

ArchiveStatus ArchivingStore::status() const { return archiver_->status(); }

absl::StatusOr<StoredState> ArchivingStore::Load() {
  SKEP_ASSIGN_OR_RETURN(StoredState state, store_->Load());
  archiver_->Loaded(state.counters);
  return state;
}

absl::Status ArchivingStore::Append(const Effects& effects) {
  SKEP_RETURN_IF_ERROR(store_->Append(effects));
  if (!effects.empty()) archiver_->Record(effects);
  return absl::OkStatus();
}

}  // namespace skep::meta
