#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "storage/model/table.h"

namespace skep {

// Finds columns by name in constant time. The columns must outlive it, and not change.
class ColumnIndex {
 public:
  explicit ColumnIndex(const std::vector<Column>& columns) : columns_(columns) {
    positions_.reserve(columns.size());
    for (size_t i = 0; i < columns.size(); ++i) positions_[columns[i].name].push_back(i);
  }

  const std::vector<Column>& columns() const { return columns_; }
  // Ascending. A file can have a name twice.
  std::span<const size_t> PositionsOf(std::string_view name) const {
    const auto found = positions_.find(name);
    return found == positions_.end() ? std::span<const size_t>() : found->second;
  }
  // The first of those, or else the number of columns.
  size_t PositionOf(std::string_view name) const {
    const std::span<const size_t> all = PositionsOf(name);
    return all.empty() ? columns_.size() : all.front();
  }

 private:
  const std::vector<Column>& columns_;
  std::unordered_map<std::string_view, std::vector<size_t>> positions_;
};

}  // namespace skep
