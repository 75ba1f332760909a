#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <tuple>

#include <absl/container/flat_hash_map.h>
#include <absl/status/status.h>

#include "storage/format/orc/tail.h"

namespace skep::table {

// Takes a bit for each row of the files that the ids are in, or less where they are few.
// Thread-compatible.
class RowIdSet {
 public:
  // Returns false if the id was there already.
  bool Insert(const orc::AcidKey& key);
  // Visits consecutive ids, in ascending order. An error ends it.
  absl::Status ForEachRun(
      const std::function<absl::Status(const orc::AcidKey& first, int64_t length)>& visit) const;

 private:
  static constexpr int kBlockShift = 9;
  using Block = std::array<uint64_t, (1 << kBlockShift) / 64>;

  absl::flat_hash_map<std::tuple<int64_t, int32_t, int64_t>, Block> blocks_;
};

}  // namespace skep::table
