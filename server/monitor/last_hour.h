#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace skep::monitor {

// The figures of the status page's charts. Each has up to 60 minutes, and ends with the current
// one.
struct LastHour {
  std::vector<int64_t> commits = {0}, lock_waits = {0};
  std::vector<int64_t> deltas = {0};         // the highest count of any partition
  int64_t commit_total = 0, wait_total = 0;  // as last noted

  void Note(int64_t all_commits, int64_t all_waits, int64_t most_deltas) {
    commits.back() += all_commits - std::exchange(commit_total, all_commits);
    if (all_waits < wait_total) wait_total = 0;  // the state was loaded again after a failed write
    lock_waits.back() += all_waits - std::exchange(wait_total, all_waits);
    deltas.back() = std::max(deltas.back(), most_deltas);
  }

  void StartMinute() {
    for (std::vector<int64_t>* const minutes : {&commits, &lock_waits, &deltas}) {
      if (minutes->size() == 60) minutes->erase(minutes->begin());
      minutes->push_back(0);
    }
  }
};

}  // namespace skep::monitor
