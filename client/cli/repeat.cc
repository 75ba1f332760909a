#include "client/cli/repeat.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/cli/arguments/usage.h"
#include "client/cli/output/human.h"
#include "skep/errors.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::cli {

absl::StatusOr<std::chrono::milliseconds> SpanOption(const std::string& text, const char* option) {
  if (const auto span = ParseSpan(text)) return *span;
  return UsageError(
      fmt::format("{} takes a positive time such as 5m, not '{}'", option, Printable(text)));
}

absl::Status RepeatEvery(Run& run,
                         std::chrono::milliseconds interval,
                         const std::function<absl::Status()>& once,
                         const std::function<bool(const absl::Status&)>& may_pass) {
  Context& io = run.io();
  for (bool first = true; !io.interrupted; first = false) {
    const MonoTime due = io.clock.MonoNow() + interval;
    absl::Status status = once();
    if (!status.ok() && !io.interrupted) {
      const bool passing = client::IsWorthARetry(status) ||
                           client::IsWorthANewTransaction(status) ||
                           MetadataOf(status)["errno"] == "EHOSTUNREACH";
      if (first || (!passing && !may_pass(status))) return status;
      run.Warn(MessageOf(status) + "; trying again at the next sync");
    }
    while (!io.interrupted && io.clock.MonoNow() < due)
      io.clock.SleepUntil(std::min(due, io.clock.MonoNow() + std::chrono::milliseconds(50)), {});
  }
  return absl::OkStatus();
}

Waiter::Waiter(Run& run, std::string state)
    : run_(run), state_(std::move(state)), began_(run.io().clock.MonoNow()) {}

absl::Status Waiter::operator()(const std::string& what) {
  using std::chrono::milliseconds;
  Clock& clock = run_.io().clock;
  const auto waited = std::chrono::duration_cast<milliseconds>(clock.MonoNow() - began_);
  if (waited > run_.global().timeout.value_or(milliseconds::max()))
    return absl::DeadlineExceededError(state_ + "; run this again. It was waiting for " + what);
  if (waited > milliseconds(1000) && std::exchange(awaited_, what) != what)
    run_.Say("waiting for " + what);
  clock.SleepFor(std::clamp(waited / 10, milliseconds(100), milliseconds(10'000)));
  return absl::OkStatus();
}

}  // namespace skep::cli
