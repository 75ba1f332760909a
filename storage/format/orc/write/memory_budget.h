#pragma once

#include <cstdint>
#include <functional>
#include <list>

#include <absl/status/status.h>

namespace skep::orc {

// Memory that many open writers share (WD-1). When together they hold more than there is, the one
// that holds most ends its stripe, also if it is idle: so stripes are as large as they can be.
// Confined, with its writers, to one thread; must outlive its shares.
class MemoryBudget {
 public:
  explicit MemoryBudget(uint64_t bytes) : bytes_(bytes) {}
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  // What one writer holds.
  class Share {
   public:
    // `spill` ends the writer's stripe. Without a budget it is never called.
    Share(MemoryBudget* budget, std::function<absl::Status()> spill);
    ~Share();
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // In the place of what it held before. Errors: those of any share's `spill`, its own included.
    absl::Status Hold(uint64_t bytes);
    void Release();

   private:
    MemoryBudget* const budget_;
    const std::function<absl::Status()> spill_;
    std::list<Share*>::iterator place_;
    uint64_t held_ = 0;
  };

 private:
  const uint64_t bytes_;
  uint64_t held_ = 0;
  std::list<Share*> shares_;  // by age, which decides among equals: the same input, the same bytes
};

}  // namespace skep::orc
