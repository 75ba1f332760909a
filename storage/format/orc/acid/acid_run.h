#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "storage/format/orc/tail.h"

namespace skep::orc {

// Rows of an ACID file whose system columns are constant and whose row ids go up in even steps.
struct AcidRun {
  int64_t length = 0;
  int32_t operation = 0;
  int64_t original_write_id = 0;
  int32_t bucket = 0;
  int64_t row_id = 0;  // of the first row
  int64_t row_id_step = 0;
  int64_t current_write_id = 0;

  AcidKey KeyAt(int64_t row) const {
    return {original_write_id,
            bucket,
            static_cast<int64_t>(static_cast<uint64_t>(row_id) +
                                 static_cast<uint64_t>(row) * static_cast<uint64_t>(row_id_step))};
  }
  AcidKey LastKey() const { return KeyAt(length - 1); }

  AcidRun Slice(int64_t first, int64_t count) const {
    AcidRun part = *this;
    part.row_id = KeyAt(first).row_id;
    part.length = count;
    return part;
  }

  // The number of rows before `key`. The row ids must not fall.
  int64_t CountBelow(const AcidKey& key) const {
    if (LastKey() < key) return length;
    if (key <= KeyAt(0)) return 0;
    const uint64_t distance = static_cast<uint64_t>(key.row_id) - static_cast<uint64_t>(row_id);
    return static_cast<int64_t>((distance - 1) / static_cast<uint64_t>(row_id_step)) + 1;
  }

  friend bool operator==(const AcidRun&, const AcidRun&) = default;
};

// Cuts ranges of rows out of a series of runs, which must outlive it.
class AcidRunSlicer {
 public:
  explicit AcidRunSlicer(std::span<const AcidRun> runs) : run_(runs.begin()) {}

  // Appends the runs of `count` rows from `first`, which must not lie before an earlier range.
  void Slice(int64_t first, int64_t count, std::vector<AcidRun>* out) {
    for (const int64_t end = first + count; first < end;) {
      while (run_first_ + run_->length <= first) run_first_ += (run_++)->length;
      const int64_t taken = std::min(end, run_first_ + run_->length) - first;
      out->push_back(run_->Slice(first - run_first_, taken));
      first += taken;
    }
  }

 private:
  std::span<const AcidRun>::iterator run_;
  int64_t run_first_ = 0;
};

}  // namespace skep::orc
