#include "storage/format/orc/write/memory_budget.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"

namespace skep::orc {

MemoryBudget::Share::Share(MemoryBudget* budget, std::function<absl::Status()> spill)
    : budget_(budget), spill_(std::move(spill)) {
  if (budget_ != nullptr) place_ = budget_->shares_.insert(budget_->shares_.end(), this);
}

MemoryBudget::Share::~Share() {
  Release();
  if (budget_ != nullptr) budget_->shares_.erase(place_);
}

absl::Status MemoryBudget::Share::Hold(uint64_t bytes) {
  if (budget_ == nullptr) return absl::OkStatus();
  Release();
  held_ = bytes;
  budget_->held_ += bytes;
  while (budget_->held_ > budget_->bytes_) {
    Share* const largest = *std::ranges::max_element(budget_->shares_, {}, &Share::held_);
    largest->Release();
    SKEP_RETURN_IF_ERROR(largest->spill_());
  }
  return absl::OkStatus();
}

void MemoryBudget::Share::Release() {
  if (budget_ != nullptr) budget_->held_ -= std::exchange(held_, 0);
}

}  // namespace skep::orc
