#include "storage/table/scan_cache.h"

#include <algorithm>
#include <utility>

#include <arrow/record_batch.h>
#include <arrow/type.h>

#include "storage/base/transformed.h"

namespace skep::table {
namespace {

std::vector<size_t> HashesOfReads(const ScanCache::Key& key) {
  const std::hash<std::string> hash;
  if (key.columns.empty()) return {hash(key.piece)};
  return Transformed(key.columns,
                     [&](const auto& column) { return hash(key.piece + "\n" + column); });
}

// Null unless both were cut into the same batches, which for very wide rows depends on the columns.
ScanCache::Entry JoinColumns(const ScanCache::Entry& left, const ScanCache::Entry& right) {
  const auto length = [](const DecodedRows& batch) { return batch.rows->num_rows(); };
  if (left == nullptr || !std::ranges::equal(*left, *right, {}, length, length)) return nullptr;
  std::vector<DecodedRows> joined = *left;
  for (size_t i = 0; i < joined.size(); ++i) {
    arrow::FieldVector fields = joined[i].rows->schema()->fields();
    arrow::ArrayVector columns = joined[i].rows->columns();
    const arrow::RecordBatch& more = *(*right)[i].rows;
    for (int column = 0; column < more.num_columns(); ++column) {
      if (joined[i].rows->schema()->GetFieldIndex(more.column_name(column)) >= 0) continue;
      fields.push_back(more.schema()->field(column));
      columns.push_back(more.column(column));
    }
    joined[i].rows = arrow::RecordBatch::Make(
        arrow::schema(std::move(fields)), more.num_rows(), std::move(columns));
  }
  return std::make_shared<const std::vector<DecodedRows>>(std::move(joined));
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

std::vector<ScanCache::Items::iterator> ScanCache::ItemsWith(const std::string& name,
                                                             std::set<std::string>& columns) const {
  std::vector<Items::iterator> items;
  for (auto [found, end] = index_.equal_range(name); found != end; ++found) {
    const std::set<std::string>& own = found->second->key.columns;
    if (std::erase_if(columns, [&](const auto& one) { return own.contains(one); }) > 0 ||
        columns.empty())
      items.push_back(found->second);
    if (columns.empty()) break;
  }
  return items;
}

void ScanCache::BeginStatement() {
  const absl::MutexLock lock(&mutex_);
  statement_began_ = bytes_read_;
}

ScanCache::Entry ScanCache::Find(const Key& key) {
  const absl::MutexLock lock(&mutex_);
  for (const std::string& name : {key.piece + key.predicate, key.piece}) {
    std::set<std::string> missing = key.columns;
    const std::vector<Items::iterator> parts = ItemsWith(name, missing);
    if (parts.empty() || !missing.empty()) continue;
    Entry entry = parts[0]->entry;
    for (size_t i = 1; i < parts.size(); ++i) entry = JoinColumns(entry, parts[i]->entry);
    if (entry == nullptr) continue;
    ++tables_[key.table].hits;
    for (const Items::iterator part : parts) {
      bytes_read_ += part->bytes;
      items_.splice(items_.begin(), items_, part);
    }
    return entry;
  }
  ++tables_[key.table].misses;
  return nullptr;
}

std::set<std::string> ScanCache::MissingColumns(const Key& key) const {
  const absl::MutexLock lock(&mutex_);
  std::set<std::string> missing = key.columns;
  ItemsWith(key.piece, missing);
  return missing;
}

bool ScanCache::Admits(const Key& key) const {
  if (admission_ == Admission::kBases) return true;
  const absl::MutexLock lock(&mutex_);
  Read all{.began = bytes_read_};
  for (const size_t hash : HashesOfReads(key)) {
    const auto last = reads_.find(hash);
    if (last == reads_.end() || (last->second.is_first && last->second.began >= statement_began_))
      return false;
    all = {all.bytes + last->second.bytes, std::min(all.began, last->second.began)};
  }
  return bytes_ + all.bytes <= capacity_ || bytes_read_ - all.began <= capacity_;
}

void ScanCache::NoteRead(const Key& key, int64_t bytes) {
  constexpr size_t kMaxReads = 1 << 18;
  const std::vector<size_t> hashes = HashesOfReads(key);
  const absl::MutexLock lock(&mutex_);
  if (reads_.size() >= kMaxReads) reads_.clear();
  for (const size_t hash : hashes) {
    const bool is_first = !reads_.contains(hash);
    reads_[hash] = {bytes / std::ssize(hashes), bytes_read_, is_first};
  }
  bytes_read_ += bytes;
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
  Add({std::move(key),
       std::make_shared<const std::vector<DecodedRows>>(std::move(batches)),
       bytes});
}

void ScanCache::Add(Item item) {
  while (bytes_ + item.bytes > capacity_) Evict(std::prev(items_.end()));
  bytes_ += item.bytes;
  tables_[item.key.table].bytes += item.bytes;
  const Key& key = items_.emplace_front(std::move(item)).key;
  index_.emplace(key.piece + key.predicate, items_.begin());
}

std::shared_ptr<const DeletedRows> ScanCache::FindDeletes(const std::string& files) {
  const absl::MutexLock lock(&mutex_);
  const auto found = index_.find(files);
  if (found == index_.end()) return nullptr;
  items_.splice(items_.begin(), items_, found->second);
  return found->second->deletes;
}

void ScanCache::InsertDeletes(TableId table,
                              std::string files,
                              std::shared_ptr<const DeletedRows> deletes,
                              int64_t bytes) {
  constexpr int64_t kLargestShare = 8;  // each new delete delta leaves the former set unused
  bytes += 2 * std::ssize(files);
  const absl::MutexLock lock(&mutex_);
  if (bytes <= capacity_ / kLargestShare && !index_.contains(files))
    Add({{.table = table, .piece = std::move(files)}, nullptr, bytes, std::move(deletes)});
}

std::shared_ptr<const orc::Tail> ScanCache::FindTail(const std::string& file) {
  const absl::MutexLock lock(&mutex_);
  const auto found = index_.find("tail of " + file);
  return found == index_.end() ? nullptr : found->second->tail;
}

void ScanCache::InsertTail(const std::string& file, std::shared_ptr<const orc::Tail> tail) {
  constexpr int64_t kBytesPerPart = 1 << 10;
  const int64_t bytes = kBytesPerPart * std::ssize(tail->types) * (1 + std::ssize(tail->stripes));
  const absl::MutexLock lock(&mutex_);
  if (bytes_ + bytes <= capacity_ / 8)
    Add({{.piece = "tail of " + file}, nullptr, bytes, nullptr, std::move(tail)});
}

}  // namespace skep::table
