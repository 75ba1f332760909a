#include "storage/table/row_versions.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/table/delete_set.h"

namespace skep::table {

std::vector<SourceFile> ChangeFilesOf(const BucketSources& bucket) {
  std::vector<SourceFile> files = bucket.deletes;
  std::ranges::copy_if(bucket.inserts, std::back_inserter(files), &SourceFile::has_changes);
  return files;
}

// While a vector grows, it holds its old and its new memory.
RowVersions::RowVersions(fs::FileSystem& fs,
                         std::shared_ptr<const std::vector<SourceFile>> files,
                         WriteIdSnapshot write_ids,
                         int64_t memory,
                         std::function<absl::Status()> poll)
    : fs_(fs),
      files_(std::move(files)),
      write_ids_(std::move(write_ids)),
      capacity_(std::max<size_t>(2, memory / sizeof(Change) * 2 / 3)),
      poll_(std::move(poll)) {}

// An event of a delete delta is final, also for the rows of the delta that is its other half.
RowVersions::Version RowVersions::VersionOf(const SourceFile& file, const orc::AcidRun& run) {
  return {file.holds_deletes() ? INT64_MAX : run.current_write_id,
          file.dir ? file.dir->statement.value_or(-1) : -1,
          run.operation};
}

bool RowVersions::IsValid(const SourceFile& file, const orc::AcidRun& run) const {
  return write_ids_.IsValid(WriteId(run.current_write_id)) || !RowsNeedCheck(file, write_ids_);
}

void RowVersions::KeepNewest() {
  std::ranges::sort(changes_, [](const Change& a, const Change& b) {
    return std::tie(a.key, b.version) < std::tie(b.key, a.version);
  });
  const auto same_row = [](const Change& a, const Change& b) { return a.key == b.key; };
  changes_.erase(std::unique(changes_.begin(), changes_.end(), same_row), changes_.end());
}

void RowVersions::Add(const orc::AcidRun& run, const Version& version) {
  for (int64_t i = run.CountBelow(first_); i < run.length; ++i) {
    if (changes_.size() == capacity_) {
      KeepNewest();
      if (const size_t half = capacity_ / 2; changes_.size() > half) {
        end_ = changes_[half].key;
        changes_.resize(half);
      }
    }
    if (run.KeyAt(i) >= end_) return;
    if (changes_.size() == changes_.capacity())
      changes_.reserve(std::min(capacity_, 2 * changes_.size() + 1));
    changes_.push_back({run.KeyAt(i), version});
  }
}

absl::Status RowVersions::LoadFile(const SourceFile& file) {
  SKEP_RETURN_IF_ERROR(file.VerifyRecorded(fs_));
  if (file.recorded != nullptr && file.recorded->is_small())
    SKEP_RETURN_IF_ERROR(file.recorded->VerifyPart(fs_, file.path, 0, 1));
  SKEP_ASSIGN_OR_RETURN(const auto source,
                        OpenSource(fs_,
                                   file,
                                   {.tail = file.tail},
                                   {.columns = std::vector<std::string>(), .acid_runs = true}));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, source->Next());
    if (poll_) SKEP_RETURN_IF_ERROR(poll_());
    if (batch == nullptr) return absl::OkStatus();
    for (const orc::AcidRun& run : batch->runs) {
      if (run.KeyAt(0) >= end_) return absl::OkStatus();
      if (run.operation != kInsertOperation && IsValid(file, run)) Add(run, VersionOf(file, run));
    }
  }
}

absl::StatusOr<orc::AcidKey> RowVersions::LoadWindow(const orc::AcidKey& first) {
  is_loaded_ = false;
  changes_.clear();
  first_ = first;
  end_ = DeleteSet::kHighestKey;
  for (const SourceFile& file : *files_) SKEP_RETURN_IF_ERROR(LoadFile(file));
  KeepNewest();
  is_loaded_ = true;
  return end_;
}

absl::Status RowVersions::AppendCurrent(const SourceFile& file,
                                        const orc::AcidRun& run,
                                        int64_t position,
                                        std::vector<RowRun>* current) {
  if (run.operation == kDeleteOperation || !IsValid(file, run)) return absl::OkStatus();
  if (!is_loaded_) SKEP_RETURN_IF_ERROR(LoadWindow(DeleteSet::kLowestKey).status());
  const Version own = VersionOf(file, run);
  for (int64_t next = 0; next < run.length;) {
    const orc::AcidKey key = run.KeyAt(next);
    if (key < first_ || key >= end_) SKEP_RETURN_IF_ERROR(LoadWindow(key).status());
    const int64_t covered = std::max(next + 1, run.CountBelow(end_));
    const orc::AcidKey last = run.KeyAt(covered - 1);
    auto change = std::ranges::lower_bound(changes_, key, {}, &Change::key);
    for (; change != changes_.end() && change->key <= last; ++change) {
      const int64_t row = run.CountBelow(change->key);
      if (run.KeyAt(row) != change->key || change->version == own) continue;
      AppendRun(position + next, row - next, current);
      next = row + 1;
    }
    AppendRun(position + next, covered - next, current);
    next = covered;
  }
  return absl::OkStatus();
}

}  // namespace skep::table
