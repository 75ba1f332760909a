#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <absl/synchronization/mutex.h>
#include <arrow/type_fwd.h>

#include "storage/table/rows/row_keys.h"

namespace skep::table {

// Places rows on a curve along which neighbours have close values in each of several columns.
//
// A row's position interleaves the bits of its values' ranks. The ranks come from a sample, so each
// column gets the same weight, whatever its type and distribution.
class ZOrder {
 public:
  // A sample of this size is enough.
  static constexpr int64_t kSampleRows = 16'384;

  explicit ZOrder(const std::vector<SortColumn>& columns);

  // Thread-safe. `rows` must have the columns, as for RowKeys.
  void AddSample(const arrow::RecordBatch& rows);
  void FinishSample();
  // Thread-safe after FinishSample.
  std::vector<int64_t> PositionsOf(const arrow::RecordBatch& rows) const;

 private:
  struct Axis {
    RowKeys keys;
    std::vector<std::string> bounds = {};  // the sample, and then the highest key of each rank
    std::vector<unsigned __int128> prefixes = {};  // of those, for a quick search

    std::vector<uint32_t> RanksOf(const arrow::RecordBatch& rows) const;
  };

  absl::Mutex sampling_;
  std::vector<Axis> axes_;
  std::vector<int64_t> spread_;  // each rank, with room between its bits for the other columns'
};

}  // namespace skep::table
