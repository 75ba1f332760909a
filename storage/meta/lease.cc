#include "storage/meta/lease.h"

#include <cerrno>
#include <csignal>
#include <system_error>

#include "storage/base/check.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::meta {

Lease::Time Lease::Now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + Time(now.tv_nsec);
}

absl::StatusOr<std::unique_ptr<Lease>> Lease::Create(Time expiry) {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  timer_t killer{};
  if (::timer_create(CLOCK_BOOTTIME, &event, &killer) != 0) {
    return MakeError(ErrorReason::kInternal,
                     "cannot create the lease's timer: " + std::generic_category().message(errno));
  }
  return std::unique_ptr<Lease>(new Lease(expiry, killer));
}

Lease::~Lease() { ::timer_delete(killer_); }

absl::Status Lease::Check() const {
  if (Now() < expiry_.load() && !ended_) return absl::OkStatus();
  return MakeError(ErrorReason::kShuttingDown, "this daemon is no longer the active one");
}

void Lease::Extend(Time expiry) {
  const absl::MutexLock lock(&mutex_);
  expiry_ = expiry;
  SetKiller();
}

bool Lease::End() {
  const absl::MutexLock lock(&mutex_);
  ended_ = true;
  return protected_calls_ == 0;
}

absl::Status Lease::Protect(absl::FunctionRef<absl::Status()> change) {
  {
    const absl::MutexLock lock(&mutex_);
    SKEP_RETURN_IF_ERROR(Check());
    ++protected_calls_;
    SetKiller();
  }
  absl::Status status = change();
  const absl::MutexLock lock(&mutex_);
  --protected_calls_;
  SetKiller();
  return status;
}

void Lease::SetKiller() {
  const Time when = protected_calls_ > 0 ? expiry_.load() : Time::zero();  // zero disarms
  const auto seconds = std::chrono::floor<std::chrono::seconds>(when);
  const itimerspec setting{{}, {seconds.count(), (when - seconds).count()}};
  const int result = ::timer_settime(killer_, TIMER_ABSTIME, &setting, nullptr);
  SKEP_CHECK(result == 0);
}

}  // namespace skep::meta
