#include "storage/table/scan_cache.h"

#include <utility>

namespace skep::table {

ScanCache::Stats ScanCache::stats() const {
  const absl::MutexLock lock(&mutex_);
  return stats_;
}

ScanCache::Entry ScanCache::Find(const std::string& key) {
  const absl::MutexLock lock(&mutex_);
  const auto found = index_.find(key);
  if (found == index_.end()) {
    ++stats_.misses;
    return nullptr;
  }
  ++stats_.hits;
  items_.splice(items_.begin(), items_, found->second);
  return found->second->entry;
}

void ScanCache::Insert(const std::string& key, std::vector<DecodedRows> batches, int64_t bytes) {
  bytes += 2 * std::ssize(key);
  const absl::MutexLock lock(&mutex_);
  if (bytes > capacity_ || index_.contains(key)) return;
  for (; stats_.bytes + bytes > capacity_; items_.pop_back()) {
    stats_.bytes -= items_.back().bytes;
    index_.erase(items_.back().key);
  }
  items_.push_front(
      {key, std::make_shared<const std::vector<DecodedRows>>(std::move(batches)), bytes});
  index_[key] = items_.begin();
  stats_.bytes += bytes;
}

}  // namespace skep::table
