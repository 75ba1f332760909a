#include "storage/table/for_each.h"

#include <algorithm>
#include <atomic>
#include <semaphore>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "storage/fs/location.h"

namespace skep::table {

absl::Status RunOnThreads(size_t thread_count,
                          size_t count,
                          const std::function<absl::Status(size_t)>& work) {
  std::vector<absl::Status> results(std::max<size_t>(1, std::min(thread_count, count)));
  std::atomic<size_t> next = 0;
  const auto run = [&](absl::Status* result) {
    for (size_t index = next++; index < count; index = next++) {
      *result = work(index);
      if (!result->ok()) next = count;
    }
  };
  std::vector<std::thread> threads;
  try {
    for (size_t i = 1; i < results.size(); ++i) threads.emplace_back(run, &results[i]);
  } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch)
    // At the process's thread limit, those that did start do the work.
  }
  run(results.data());
  for (std::thread& thread : threads) thread.join();
  absl::Status first;
  for (const absl::Status& result : results) first.Update(result);
  return first;
}

absl::Status ForEachIndex(size_t count,
                          const std::function<absl::Status(size_t)>& work,
                          size_t min_count_for_threads) {
  constexpr size_t kThreads = 16;
  return RunOnThreads(count < min_count_for_threads ? 1 : kThreads, count, work);
}

absl::Status ForEachRequest(std::string_view location,
                            size_t count,
                            const std::function<absl::Status(size_t)>& work) {
  static std::counting_semaphore spare_threads(32);
  ptrdiff_t more = 0;
  while (std::cmp_less(more + 1, count) && fs::IsUri(location) && spare_threads.try_acquire())
    ++more;
  absl::Status status = RunOnThreads(more + 1, count, work);
  if (more > 0) spare_threads.release(more);
  return status;
}

}  // namespace skep::table
