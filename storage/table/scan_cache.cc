#include "storage/table/scan_cache.h"

#include <algorithm>
#include <utility>

namespace skep::table {
namespace {

size_t HashOfRead(const ScanCache::Key& key) {
  std::string text = key.piece;
  for (const std::string& column : key.columns) text += "\n" + column;
  return std::hash<std::string>()(text);
}

}  // namespace

ScanCache::Stats ScanCache::stats() const {
  const absl::MutexLock lock(&mutex_);
  Stats all{.bytes = bytes_};
  for (const auto& [table, stats] : tables_) {
    all.hits += stats.hits;
    all.misses += stats.misses;
  }
  return all;
}

ScanCache::Stats ScanCache::StatsOf(TableId table) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = tables_.find(table);
  return found == tables_.end() ? Stats() : found->second;
}

std::set<std::string> ScanCache::ColumnsOf(TableId table) const {
  const absl::MutexLock lock(&mutex_);
  std::set<std::string> columns;
  for (const Item& item : items_) {
    if (item.key.table == table) columns.insert(item.key.columns.begin(), item.key.columns.end());
  }
  return columns;
}

ScanCache::Entry ScanCache::Find(const Key& key) {
  const absl::MutexLock lock(&mutex_);
  for (const std::string& name : {key.piece + key.predicate, key.piece}) {
    for (auto [found, end] = index_.equal_range(name); found != end; ++found) {
      const Item& item = *found->second;
      if (!std::ranges::includes(item.key.columns, key.columns)) continue;
      ++tables_[key.table].hits;
      bytes_read_ += item.bytes;
      items_.splice(items_.begin(), items_, found->second);
      return item.entry;
    }
  }
  ++tables_[key.table].misses;
  return nullptr;
}

bool ScanCache::Admits(const Key& key) const {
  if (admission_ == Admission::kBases) return true;
  const absl::MutexLock lock(&mutex_);
  const auto last = reads_.find(HashOfRead(key));
  return last != reads_.end() && (bytes_ + last->second.bytes <= capacity_ ||
                                  bytes_read_ - last->second.began <= capacity_);
}

void ScanCache::NoteRead(const Key& key, int64_t bytes) {
  constexpr size_t kMaxReads = 1 << 16;
  const absl::MutexLock lock(&mutex_);
  if (reads_.size() == kMaxReads) reads_.clear();
  reads_[HashOfRead(key)] = {bytes, std::exchange(bytes_read_, bytes_read_ + bytes)};
}

void ScanCache::Evict(Items::iterator item) {
  bytes_ -= item->bytes;
  tables_[item->key.table].bytes -= item->bytes;
  auto indexed = index_.lower_bound(item->key.piece + item->key.predicate);
  while (indexed->second != item) ++indexed;
  index_.erase(indexed);
  items_.erase(item);
}

void ScanCache::Clear() {
  const absl::MutexLock lock(&mutex_);
  while (!items_.empty()) Evict(items_.begin());
}

void ScanCache::Insert(Key key, std::vector<DecodedRows> batches, int64_t bytes) {
  NoteRead(key, bytes);
  const std::string name = key.piece + key.predicate;
  bytes += 2 * std::ssize(name);
  if (bytes > capacity_) return;
  const absl::MutexLock lock(&mutex_);
  for (auto [found, end] = index_.equal_range(name); found != end;) {
    const Items::iterator other = (found++)->second;
    if (std::ranges::includes(key.columns, other->key.columns)) Evict(other);
  }
  while (bytes_ + bytes > capacity_) Evict(std::prev(items_.end()));
  bytes_ += bytes;
  tables_[key.table].bytes += bytes;
  items_.push_front({std::move(key),
                     std::make_shared<const std::vector<DecodedRows>>(std::move(batches)),
                     bytes});
  index_.emplace(name, items_.begin());
}

}  // namespace skep::table
