#include "storage/meta/archive/known_state.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/copy_file.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/meta/archive/archive_files.h"
#include "storage/meta/check_store.h"
#include "storage/meta/state_copy.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

bool IsDamageOrLoss(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kCorruptStore || reason == ErrorReason::kCorruptFile ||
         reason == ErrorReason::kInvalidRequest || absl::IsNotFound(status);
}

absl::Status CannotReplay(const std::string& why) {
  return MakeError(ErrorReason::kCorruptStore, why);
}

absl::Status MissingBatches(CommitSeq reached, CommitSeq before, const std::string& next) {
  return CannotReplay(fmt::format("write batches {} to {} are missing before {}",
                                  reached.value() + 1,
                                  before.value(),
                                  Printable(next)));
}

CommitSeq BaseOf(const Generation& generation) { return generation.base.value_or(CommitSeq()); }

class StateFinder {
 public:
  StateFinder(const RestoreSources& sources, const StateCopy& backup, StagedRestore& restore)
      : sources_(sources),
        restore_(restore),
        backup_seq_(backup.state.counters.seq),
        known_{.copy = backup} {}

  absl::StatusOr<KnownState> Run() {
    ReportSource(sources_.backup_path.empty() ? "the store" : Printable(sources_.backup_path));
    LoadPrevious();
    const size_t backup_only = known_.report.size();
    SKEP_RETURN_IF_ERROR(WithAdvice(ListHistory()));
    const CommitSeq archived = history_.empty() ? CommitSeq() : history_.back().last();
    if (!previous_ || previous_->copy.state.counters.seq < archived)
      SKEP_RETURN_IF_ERROR(WithAdvice(ReplayArchive()));
    if (previous_ && previous_has_diverged_) {
      known_.report.resize(backup_only);
      known_.report.push_back("The archive is not used: the previous store has left its history.");
      TakePrevious(*previous_);
    } else if (previous_) {
      const CommitSeq previous_seq = previous_->copy.state.counters.seq;
      if (previous_seq >= seq()) TakePrevious(*previous_);
      if (previous_seq < archived) known_.doubt = "it is older than the archive";
    }
    if (!known_.doubt.empty()) ReplayPreviousLog();
    if (const std::vector<std::string> findings = CheckInvariants(state()); !findings.empty())
      return WithAdvice(
          CannotReplay("it leads to a contradiction: " + Printable(findings.front())));
    for (const auto& [slot, request] : state().requests)
      known_.time = std::max(known_.time, request.time);
    return std::move(known_);
  }

 private:
  StoredState& state() { return known_.copy.state; }
  CommitSeq seq() { return state().counters.seq; }

  static absl::Status WithAdvice(const absl::Status& status) {
    if (status.ok()) return status;
    return MakeError(ReasonOf(status),
                     "the archive cannot be used: " + MessageOf(status) +
                         ". To do without it, copy the backup into an empty directory, and give "
                         "that as --backup.directory",
                     MetadataOf(status));
  }

  void ReportSource(const std::string& source) {
    known_.report.push_back(fmt::format("Up to write batch {}: {}", seq().value(), source));
  }
  void ReportUnused(const absl::Status& why) {
    known_.report.push_back("Not used: " + MessageOf(why));
  }

  void LoadPrevious() {
    absl::StatusOr<PreviousStore> previous = restore_.LoadPrevious();
    if (!previous.ok()) {
      known_.doubt = MessageOf(previous.status());
    } else if (previous->copy.store_id != known_.copy.store_id) {
      known_.doubt = "it was created anew, or the backup is of another store";
    } else if (previous->copy.state.counters.seq <= backup_seq_) {
      known_.doubt = "it is no newer than the backup";
    } else {
      previous_ = *std::move(previous);
    }
  }

  void TakePrevious(PreviousStore& previous) {
    known_.copy = std::move(previous.copy);
    known_.doubt = previous.doubt;
    if (previous_has_diverged_) known_.time = {};
    ReportSource("the previous store");
  }

  // The generations up to the one that was written last. If that does not reach the backup, the
  // operator has chosen a backup of another history, which only its own generation continues.
  absl::Status ListHistory() {
    std::set<std::string> directories = {sources_.backup_directory};
    if (!sources_.backup_path.empty()) directories.insert(fs::ParentPath(sources_.backup_path));
    std::set<int64_t> numbers;
    for (const std::string& directory : directories) {
      SKEP_ASSIGN_OR_RETURN(
          std::vector<Generation> found,
          ListGenerations(sources_.fs, ArchivePath(directory, known_.copy.store_id)));
      for (Generation& generation : found) {
        if (!generation.base || !numbers.insert(generation.number).second) continue;
        SKEP_RETURN_IF_ERROR(ListFiles(sources_.fs, generation));
        history_.push_back(std::move(generation));
      }
    }
    std::ranges::sort(history_, {}, &Generation::number);
    if (!history_.empty() && history_.back().last() < backup_seq_) {
      while (!history_.empty() && BaseOf(history_.back()) != backup_seq_) history_.pop_back();
    }
    for (size_t i = 1; i < history_.size(); ++i) ReportIfAbandoned(history_[i - 1], history_[i]);
    return absl::OkStatus();
  }

  void ReportIfAbandoned(const Generation& generation, const Generation& next) {
    if (generation.last() <= BaseOf(next) || generation.last() < backup_seq_) return;
    known_.report.push_back(fmt::format(
        "Not used: write batches {} to {} in {}, because an older copy of the store was served "
        "afterwards. If that was a mistake, move the later directories of the archive and the "
        "store's files away, and restore again",
        BaseOf(next).value() + 1,
        generation.last().value(),
        Printable(generation.path)));
  }

  absl::Status ReplayArchive() {
    // Starts from the newest backup that can be read.
    size_t first = history_.size();
    while (first > 0 && BaseOf(history_[--first]) > seq()) {
      const absl::Status loaded = LoadBase(history_[first]);
      if (loaded.ok()) break;
      if (!IsDamageOrLoss(loaded)) return loaded;
      ReportUnused(loaded);
    }
    for (size_t i = first; i < history_.size(); ++i) {
      // What follows the next generation's base has been abandoned.
      const CommitSeq end =
          i + 1 < history_.size() ? BaseOf(history_[i + 1]) : CommitSeq(INT64_MAX);
      const CommitSeq start = seq();
      const absl::Status replayed = ReplayGeneration(history_[i], end);
      if (seq() > start) ReportSource(Printable(history_[i].path));
      if (replayed.ok()) continue;
      if (!IsDamageOrLoss(replayed)) return replayed;
      known_.report.push_back(fmt::format("Not used: the archive after write batch {}, because {}",
                                          seq().value(),
                                          MessageOf(replayed)));
      break;
    }
    return absl::OkStatus();
  }

  absl::Status LoadBase(const Generation& generation) {
    SKEP_ASSIGN_OR_RETURN(const std::string path, FindBase(sources_.fs, generation));
    SKEP_ASSIGN_OR_RETURN(StateCopy base, ReadBackup(sources_, path));
    if (base.store_id != known_.copy.store_id || base.state.counters.seq != BaseOf(generation)) {
      return CannotReplay(fmt::format(
          "{} is not the backup that {} continues", Printable(path), Printable(generation.path)));
    }
    known_.copy = std::move(base);
    ReportSource(Printable(path));
    return absl::OkStatus();
  }

  absl::Status ReplayGeneration(const Generation& generation, CommitSeq end) {
    std::string bytes;
    for (const ArchivedFile& file : generation.files) {
      if (seq() >= end) break;
      if (file.last < seq()) continue;
      if (file.before > seq()) return MissingBatches(seq(), file.before, file.path);
      SKEP_ASSIGN_OR_RETURN(const LogFile read,
                            ReadArchivedFile(sources_.fs, file, known_.copy.store_id, bytes));
      SKEP_RETURN_IF_ERROR(ReplayLogFile(read, file.path, end));
      if (seq() == file.last) known_.time = std::max(known_.time, read.time());
    }
    if (seq() >= BaseOf(generation) || seq() >= end) return absl::OkStatus();
    return MissingBatches(seq(), BaseOf(generation), generation.path);
  }

  absl::Status ReplayLogFile(const LogFile& file, const std::string& path, CommitSeq end) {
    Effects effects;
    for (const ScannedRecord& record : file.records) {
      const RecordHeader& header = record.header;
      if (header.ends_segment() || header.seq < seq() || header.seq > end) continue;
      if (header.seq == seq()) {
        if (EndsWithCounters(record, file.header.schema, state().counters)) continue;
        return CannotReplay(Printable(path) + " belongs to another history of the store");
      }
      if (header.before != seq()) return MissingBatches(seq(), header.before, path);
      effects.clear();
      SKEP_RETURN_IF_ERROR(
          Annotate(DecodeBody(header, record.body, effects, file.header.schema), Printable(path)));
      ApplyEffects(state(), effects);
      if (previous_ && previous_->copy.state.counters.seq == seq())
        previous_has_diverged_ = previous_->copy.state.counters != state().counters;
    }
    return absl::OkStatus();
  }

  // A segment that cannot be used may hold only old batches, so later ones are still tried.
  void ReplayPreviousLog() {
    const CommitSeq start = seq();
    std::string bytes;
    for (const std::string& path : restore_.PreviousLog()) {
      const auto file = ReadLogFile(sources_.fs, path, known_.copy.store_id, bytes);
      const absl::Status status =
          file.ok() ? ReplayLogFile(*file, path, CommitSeq(INT64_MAX)) : file.status();
      if (status.ok()) continue;
      ReportUnused(status);
      if (file.ok()) break;
    }
    if (seq() > start) ReportSource("the log of the previous store");
  }

  const RestoreSources& sources_;
  StagedRestore& restore_;
  const CommitSeq backup_seq_;
  KnownState known_;
  std::optional<PreviousStore> previous_;  // if it is newer than the backup
  bool previous_has_diverged_ = false;     // the archive has another write batch of its number
  std::vector<Generation> history_;
};

absl::StatusOr<StateCopy> UnpackBackup(const RestoreSources& sources,
                                       const std::string& path,
                                       const std::string& work) {
  std::string local = path;
  if (fs::IsUri(path)) {
    local = fs::JoinPath(work, fs::BaseName(path));
    SKEP_RETURN_IF_ERROR(sources.fs.RemoveTree(work));
    SKEP_RETURN_IF_ERROR(fs::CreatePrivateDirectory(sources.fs, work));
    SKEP_RETURN_IF_ERROR(fs::CopyFile(sources.fs, path, local));
  }
  absl::StatusOr<LoadedStore> loaded =
      LoadBackup(sources.local, local, fs::JoinPath(work, "store"));
  if (!loaded.ok() && local != path) return Annotate(loaded.status(), Printable(path));
  SKEP_RETURN_IF_ERROR(loaded.status());
  return std::move(loaded->copy);
}

}  // namespace

absl::StatusOr<StateCopy> ReadBackup(const RestoreSources& sources, const std::string& path) {
  const std::string work = sources.local.tables.path + "-unpack.new";
  absl::StatusOr<StateCopy> copy = UnpackBackup(sources, path, work);
  sources.fs.RemoveTree(work).IgnoreError();  // the next restore removes what is left
  return copy;
}

absl::StatusOr<KnownState> FindKnownState(const RestoreSources& sources,
                                          const StateCopy& backup,
                                          StagedRestore& restore) {
  return StateFinder(sources, backup, restore).Run();
}

}  // namespace skep::meta
