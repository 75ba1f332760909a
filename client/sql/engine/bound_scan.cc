#include "client/sql/engine/bound_scan.h"

#include <stdexcept>
#include <string>
#include <utility>

#include "client/sql/engine/estimates.h"

namespace skep::sql {

class BoundScan::JoinKeys final : public KeySink {
 public:
  void Add(std::span<const int64_t> integers,
           std::span<const std::string_view> strings,
           bool null) override {
    const std::lock_guard lock(mutex_);
    // DuckDB fails the query, which would otherwise lose rows.
    if (finished_) throw std::logic_error("a scan began before its join had all keys");
    keys_->AddIntegers(integers);
    for (const std::string_view key : strings) keys_->AddString(key);
    if (null) keys_->AddNull();
  }

  void Finish() {
    const std::lock_guard lock(mutex_);
    finished_ = true;
    keys_->Finish();
  }

  std::shared_ptr<const format::KeySet> keys() const { return keys_; }

 private:
  std::mutex mutex_;
  bool finished_ = false;
  const std::shared_ptr<format::KeySet> keys_ = std::make_shared<format::KeySet>();
};

BoundScan::BoundScan(const TableScan& scan, bool may_restrict, duckdb_bind_info info)
    : scan_(scan), may_restrict_(may_restrict) {
  const auto add = [&](std::string_view name, const HiveType& type) {
    std::swap(*types_.emplace_back(), *MakeLogicalType(type));
    duckdb_bind_add_result_column(info, std::string(name).c_str(), *types_.back());
  };
  add(kPartitionColumn, {TypeKind::kInt});
  add(kRowIdColumns[0], {TypeKind::kBigint});
  add(kRowIdColumns[1], {TypeKind::kInt});
  add(kRowIdColumns[2], {TypeKind::kBigint});
  add(kFileColumn, {TypeKind::kString});
  for (const Column& column : scan.columns) add(column.name, column.type);
}

const std::vector<format::KeyFilter>& BoundScan::FinishFilters() {
  std::call_once(finished_, [this] {
    for (const std::shared_ptr<JoinKeys>& join : joins_) join->Finish();
  });
  return filters_;
}

const Column* BoundScan::TableColumn(idx_t column) const {
  if (column < kFirstTableColumn || column >= types_.size()) return nullptr;
  return &scan_.columns[column - kFirstTableColumn];
}

ColumnEstimate BoundScan::EstimateColumn(idx_t column) {
  if (TableColumn(column) == nullptr) return {};
  const auto [entry, is_new] = estimates_.try_emplace(column);
  if (is_new) entry->second = EstimateValues(scan_, column - kFirstTableColumn);
  return entry->second;
}

bool BoundScan::CanRestrict(idx_t column) const {
  return may_restrict_ && TableColumn(column) != nullptr &&
         format::KeySet::Supports(TableColumn(column)->type);
}

void BoundScan::RestrictToRange(idx_t column, KeyRange range) {
  if (!CanRestrict(column)) return;
  filters_.push_back(
      {TableColumn(column)->name,
       std::make_shared<format::KeySet>(format::KeySet::Between(range.low, range.high))});
}

std::shared_ptr<KeySink> BoundScan::RestrictToKeys(idx_t column) {
  if (!CanRestrict(column)) return nullptr;
  joins_.push_back(std::make_shared<JoinKeys>());
  filters_.push_back({TableColumn(column)->name, joins_.back()->keys()});
  return joins_.back();
}

}  // namespace skep::sql
