#pragma once

#include <cstdlib>

namespace skep::testing {

// The number of rounds of a long randomized loop: `full` under `tests/run.sh --all`, which sets
// SKEP_TEST_ALL_SEEDS, and a tenth of that (rounded up) otherwise.
template <class Int>
Int SeedCount(Int full) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): tests do not change the environment concurrently
  return std::getenv("SKEP_TEST_ALL_SEEDS") != nullptr ? full : (full + 9) / 10;
}

}  // namespace skep::testing
