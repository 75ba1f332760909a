#include "storage/table/delete_set.h"

#include <algorithm>
#include <optional>
#include <string>

#include "storage/acid/selection.h"
#include "storage/base/status_macros.h"
#include "storage/table/file_facts.h"
#include "storage/table/rows/row_positions.h"

namespace skep::table {
namespace {

int64_t BytesOfGroup(size_t capacity) {
  constexpr size_t kNodeBytes = 112;
  return static_cast<int64_t>(kNodeBytes + capacity * sizeof(int64_t));
}

// Sorts ids that are a few ascending runs, one of each file.
void MergeRuns(std::vector<int64_t>::iterator begin, std::vector<int64_t>::iterator end) {
  std::vector bounds{begin};
  while (bounds.back() != end) bounds.push_back(std::is_sorted_until(bounds.back(), end));
  const size_t runs = bounds.size() - 1;
  for (size_t width = 1; width < runs; width *= 2) {
    for (size_t i = 0; i + width < runs; i += 2 * width)
      std::inplace_merge(bounds[i], bounds[i + width], bounds[std::min(i + 2 * width, runs)]);
  }
}

bool MayHit(const SourceFile& deletes, const SourceFile& inserts) {
  if (deletes.dir && inserts.dir && !acid::DeleteDeltaApplies(*deletes.dir, *inserts.dir)) {
    return false;
  }
  const WriteIdRange victims = WriteIdsOf(deletes), rows = WriteIdsOf(inserts);
  return victims.first <= rows.last && rows.first <= victims.last;
}

}  // namespace

std::vector<SourceFile> RelevantDeletes(const BucketSources& bucket) {
  std::vector<SourceFile> relevant;
  for (const SourceFile& deletes : bucket.deletes) {
    const bool hits =
        std::any_of(bucket.inserts.begin(), bucket.inserts.end(), [&](const SourceFile& inserts) {
          return MayHit(deletes, inserts);
        });
    if (hits) relevant.push_back(deletes);
  }
  return relevant;
}

DeleteSet::DeleteSet(fs::FileSystem& fs,
                     std::vector<SourceFile> files,
                     const WriteIdSnapshot& write_ids,
                     Options options)
    : fs_(fs), files_(std::move(files)), write_ids_(write_ids), options_(std::move(options)) {}

absl::StatusOr<std::unique_ptr<DeleteSet>> DeleteSet::Load(fs::FileSystem& fs,
                                                           std::vector<SourceFile> files,
                                                           const WriteIdSnapshot& write_ids,
                                                           const Options& options) {
  std::unique_ptr<DeleteSet> set(new DeleteSet(fs, std::move(files), write_ids, options));
  if (!options.is_lazy) SKEP_RETURN_IF_ERROR(set->LoadWindow(options.first));
  return set;
}

std::string DeleteSet::CacheKey(size_t* without_last) const {
  if (options_.cache == nullptr || first_ != kLowestKey || last_ != kHighestKey) return "";
  std::string key;
  for (const SourceFile& file : files_) {
    const absl::StatusOr<fs::FileInfo> info = fs_.Stat(file.path);
    if (!info.ok() || RowsNeedCheck(file, write_ids_)) return "";
    *without_last = key.size();
    key += FileIdentity(file, *info);
  }
  return key;
}

absl::Status DeleteSet::LoadWindow(const orc::AcidKey& first) {
  groups_.clear();
  size_ = bytes_ = 0;
  first_ = first;
  last_ = std::max(first, options_.last);
  size_t without_last = 0;
  const std::string key = CacheKey(&without_last);
  loaded_ = key.empty() ? nullptr : options_.cache->FindDeletes(key);
  if (loaded_ != nullptr) {
    for (const auto& [group, rows] : *loaded_) size_ += std::ssize(rows);
    return absl::OkStatus();
  }
  // After an UPDATE or DELETE, only its own file is new.
  std::span<const SourceFile> unread = files_;
  const auto earlier =
      key.empty() ? nullptr : options_.cache->FindDeletes(key.substr(0, without_last));
  if (earlier != nullptr) {
    unread = unread.last(1);
    for (const auto& [group, rows] : *earlier) Add(group, rows);
  }
  for (const SourceFile& file : unread) SKEP_RETURN_IF_ERROR(LoadFile(file));
  SortGroups();
  loaded_ = std::make_shared<const DeletedRows>(std::exchange(groups_, {}));
  if (!key.empty() && last_ == kHighestKey)
    options_.cache->InsertDeletes(write_ids_.table_id, key, loaded_, bytes_);
  return absl::OkStatus();
}

absl::Status DeleteSet::LoadFile(const SourceFile& file) {
  orc::ReadOptions keys_only{.columns = std::vector<std::string>()};
  if (first_ != kLowestKey) {
    SKEP_ASSIGN_OR_RETURN(const int64_t row, SeekBefore(fs_, file, first_));
    keys_only.rows = {row, INT64_MAX};
  }
  SKEP_ASSIGN_OR_RETURN(const auto source, OpenSource(fs_, file, {.tail = file.tail}, keys_only));
  if (options_.check_alive) SKEP_RETURN_IF_ERROR(options_.check_alive());
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, source->Next());
    if (batch == nullptr) return absl::OkStatus();
    const std::span<const int64_t> row_ids = batch->row_id;
    for (size_t begin = 0, end = 0; begin < row_ids.size(); begin = end) {
      const Group group{batch->original_write_id[begin], batch->bucket[begin]};
      const int64_t writer = batch->current_write_id[begin];
      while (end < row_ids.size() && batch->current_write_id[end] == writer &&
             batch->original_write_id[end] == group.first && batch->bucket[end] == group.second)
        ++end;
      if (write_ids_.IsValid(WriteId(writer)) && !Add(group, row_ids.subspan(begin, end - begin)))
        return absl::OkStatus();
    }
  }
}

bool DeleteSet::Add(const Group& group, std::span<const int64_t> row_ids) {
  const auto key_of = [&](int64_t id) { return orc::AcidKey{group.first, group.second, id}; };
  auto next = std::ranges::lower_bound(row_ids, first_, {}, key_of);
  while (next != row_ids.end()) {
    if (key_of(*next) > last_) return false;
    auto found = groups_.find(group);
    if (found == groups_.end() || found->second.size() == found->second.capacity()) {
      const size_t capacity = found == groups_.end() ? 2 : 2 * found->second.capacity();
      // While a vector grows, it holds its old and its new memory.
      if (size_ > 1 && bytes_ + BytesOfGroup(capacity) > options_.memory) {
        DropUpperHalf();
        continue;
      }
      if (found != groups_.end()) bytes_ -= BytesOfGroup(found->second.capacity());
      found = groups_.try_emplace(group).first;
      found->second.reserve(capacity);
      bytes_ += BytesOfGroup(capacity);
    }
    std::vector<int64_t>& rows = found->second;
    const auto room = std::min<ptrdiff_t>(rows.capacity() - rows.size(), row_ids.end() - next);
    const auto end = std::ranges::upper_bound(next, next + room, last_, {}, key_of);
    rows.insert(rows.end(), next, end);
    size_ += end - std::exchange(next, end);
  }
  return true;
}

void DeleteSet::SortGroups() {
  size_ = 0;
  for (auto& [group, rows] : groups_) {
    MergeRuns(rows.begin(), rows.end());
    rows.erase(std::unique(rows.begin(), rows.end()), rows.end());
    size_ += std::ssize(rows);
  }
}

void DeleteSet::DropUpperHalf() {
  SortGroups();
  size_ = (size_ + 1) / 2;
  bytes_ = 0;
  auto group = groups_.begin();
  for (int64_t left = size_; left > 0; ++group) {
    std::vector<int64_t>& rows = group->second;
    rows.resize(std::min(left, std::ssize(rows)));
    left -= std::ssize(rows);
    bytes_ += BytesOfGroup(rows.capacity());
    last_ = {group->first.first, group->first.second, rows.back()};
  }
  groups_.erase(group, groups_.end());
}

absl::StatusOr<std::span<const int64_t>> DeleteSet::Find(const orc::AcidKey& key, int64_t* count) {
  if (loaded_ == nullptr) SKEP_RETURN_IF_ERROR(LoadWindow(options_.first));
  if (key < first_ || key > last_) SKEP_RETURN_IF_ERROR(LoadWindow(key));
  const Group group{key.original_write_id, key.bucket};
  int64_t last_row = key.row_id + (*count - 1);
  if (group == Group{last_.original_write_id, last_.bucket})
    last_row = std::min(last_row, last_.row_id);
  *count = last_row - key.row_id + 1;
  const auto found = loaded_->find(group);
  if (found == loaded_->end()) return std::span<const int64_t>();
  const auto begin = std::ranges::lower_bound(found->second, key.row_id);
  const auto most = std::min(*count, found->second.end() - begin);
  return std::span<const int64_t>(begin, std::upper_bound(begin, begin + most, last_row));
}

absl::Status DeleteSet::AppendSurvivors(orc::AcidKey key,
                                        int64_t count,
                                        int64_t position,
                                        std::vector<RowRun>* survivors) {
  while (true) {
    int64_t covered = count;
    SKEP_ASSIGN_OR_RETURN(const auto deleted, Find(key, &covered));
    int64_t next = 0;  // offset of the first row that is not decided
    for (const int64_t row : deleted) {
      AppendRun(position + next, row - key.row_id - next, survivors);
      next = row - key.row_id + 1;
    }
    AppendRun(position + next, covered - next, survivors);
    if (covered == count) return absl::OkStatus();
    key.row_id += covered;
    position += covered;
    count -= covered;
  }
}

absl::StatusOr<int64_t> DeleteSet::CountDeleted(orc::AcidKey key, int64_t count) {
  for (int64_t total = 0;;) {
    int64_t covered = count;
    SKEP_ASSIGN_OR_RETURN(const auto deleted, Find(key, &covered));
    total += std::ssize(deleted);
    if (covered == count) return total;
    key.row_id += covered;
    count -= covered;
  }
}

}  // namespace skep::table
