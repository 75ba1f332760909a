#include "server/duties/claim_watch.h"

#include "storage/model/errors.h"

namespace skep::duties {

bool IsClaimLost(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kOperationNotAllowed ||
         ReasonOf(status) == ErrorReason::kNoSuchCompaction;
}

absl::Status ClaimWatch::Beat(std::optional<CompactionBytes> progress) {
  {
    absl::MutexLock lock(&mutex_);
    if (!lost_.ok()) return lost_;
    progress = progress_ = progress.value_or(progress_);
    if (under_way_ || clock_.MonoNow() < next_) return absl::OkStatus();
    under_way_ = true;
  }
  queue_.Heartbeat(
      {id_, claim_, *progress},
      [self = shared_from_this()](const absl::Status& status) { self->Answered(status); });
  return absl::OkStatus();
}

void ClaimWatch::Answered(const absl::Status& status) {
  absl::MutexLock lock(&mutex_);
  under_way_ = false;
  next_ = clock_.MonoNow() + period_;
  if (IsClaimLost(status)) lost_ = status;
}

}  // namespace skep::duties
