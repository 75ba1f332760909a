#pragma once

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <vector>

namespace skep {

// Levenshtein's distance: how many elements must be inserted, removed or replaced to turn one
// sequence into the other. With `swap_is_one_edit`, two neighbours may also change places.
template <class Sequence>
int64_t EditDistance(const Sequence& a, const Sequence& b, bool swap_is_one_edit = false) {
  // The distances to each prefix of `b` from the last three prefixes of `a`.
  std::vector<int64_t> row(b.size() + 1), above = row, two_above = row;
  std::iota(row.begin(), row.end(), 0);
  for (size_t i = 0; i < a.size(); ++i) {
    two_above.swap(above);
    above.swap(row);
    row[0] = above[0] + 1;
    for (size_t j = 0; j < b.size(); ++j) {
      row[j + 1] = std::min({above[j] + (a[i] == b[j] ? 0 : 1), above[j + 1] + 1, row[j] + 1});
      if (swap_is_one_edit && i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j])
        row[j + 1] = std::min(row[j + 1], two_above[j - 1] + 1);
    }
  }
  return row.back();
}

}  // namespace skep
