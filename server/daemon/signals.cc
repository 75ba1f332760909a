#include "server/daemon/signals.h"

#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

namespace skep::daemon {
namespace {

int FatalSignal() { return SIGRTMIN; }
int HandOverSignal() { return SIGRTMIN + 1; }

sigset_t Handled() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal :
       {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2, FatalSignal(), HandOverSignal()})
    sigaddset(&set, signal);
  return set;
}

}  // namespace

void Signals::Block() {
  ::signal(SIGPIPE, SIG_IGN);
  const sigset_t set = Handled();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

Signal Signals::Wait(std::chrono::nanoseconds timeout) {
  const sigset_t set = Handled();
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(timeout);
  const timespec time{seconds.count(), (timeout - seconds).count()};
  const int signal = ::sigtimedwait(&set, nullptr, &time);
  if (signal == SIGTERM || signal == SIGINT) return Signal::kStop;
  if (signal == SIGHUP) return Signal::kReload;
  if (signal == SIGUSR1) return Signal::kReopenLog;
  if (signal == SIGUSR2) return Signal::kDumpState;
  if (signal == FatalSignal()) return Signal::kFatal;
  if (signal == HandOverSignal()) return Signal::kHandOver;
  return Signal::kNone;
}

void Signals::RaiseFatal() { ::kill(::getpid(), FatalSignal()); }

void Signals::RaiseHandOver() { ::kill(::getpid(), HandOverSignal()); }

void Signals::RaiseReload() { ::kill(::getpid(), SIGHUP); }

}  // namespace skep::daemon
