#include "storage/table/for_each.h"

#include <algorithm>
#include <atomic>
#include <system_error>
#include <thread>
#include <vector>

namespace skep::table {

absl::Status ForEachIndex(size_t count,
                          const std::function<absl::Status(size_t)>& work,
                          size_t min_count_for_threads) {
  constexpr size_t kThreads = 16;
  std::vector<absl::Status> results(count < min_count_for_threads ? 1 : std::min(count, kThreads));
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

}  // namespace skep::table
