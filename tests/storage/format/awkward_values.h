#pragma once

// Values that are awkward for encoders.

#include <cstdint>
#include <random>

namespace skep::testing {

inline int64_t Below(std::mt19937_64& random, int64_t bound) {
  return static_cast<int64_t>(random() % static_cast<uint64_t>(bound));
}

// Integers as writers meet them: one distribution for a column, so that runs, near-runs, outliers
// for patched base and extremes all come up.
class Integers {
 public:
  // Of `bits` bits, signed. `random` must outlive it.
  Integers(std::mt19937_64& random, int bits)
      : random_(random), bits_(bits), shape_(Below(random, 8)), last_(Draw()) {
    step_ = Below(random, 5) - 2;
  }

  int64_t Next() {
    switch (shape_) {
      case 0:  // one value
        break;
      case 1:  // counting
        last_ = Narrow(static_cast<uint64_t>(last_) + static_cast<uint64_t>(step_));
        break;
      case 2:  // counting, with jumps
        last_ = Below(random_, 20) == 0
                    ? Draw()
                    : Narrow(static_cast<uint64_t>(last_) + static_cast<uint64_t>(step_));
        break;
      case 3:  // small, with outliers
        last_ = Below(random_, 40) == 0 ? Draw() : Below(random_, 100);
        break;
      case 4:  // runs
        if (Below(random_, 9) == 0) last_ = Draw();
        break;
      case 5:  // extremes
        last_ = Below(random_, 2) == 0 ? Lowest() : Highest();
        break;
      case 6:  // ascending by different steps
        last_ = Narrow(static_cast<uint64_t>(last_) + random_() % 1000);
        break;
      default:
        last_ = Draw();
    }
    return last_;
  }

 private:
  int64_t Lowest() const { return bits_ == 64 ? INT64_MIN : -(int64_t{1} << (bits_ - 1)); }
  int64_t Highest() const { return bits_ == 64 ? INT64_MAX : (int64_t{1} << (bits_ - 1)) - 1; }
  int64_t Narrow(uint64_t value) const {
    return static_cast<int64_t>(value << (64 - bits_)) >> (64 - bits_);
  }
  int64_t Draw() { return Narrow(random_() >> (64 - 1 - Below(random_, bits_))); }

  std::mt19937_64& random_;
  int bits_;
  int64_t shape_;
  int64_t step_ = 0;
  int64_t last_;
};

}  // namespace skep::testing
