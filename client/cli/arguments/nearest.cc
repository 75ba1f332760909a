#include "client/cli/arguments/nearest.h"

#include "storage/base/edit_distance.h"
#include "storage/base/text.h"

namespace skep::cli {

std::string Nearest(std::string_view typed, const std::vector<std::string>& words) {
  if (typed.size() > 40) return "";
  std::string best;
  int64_t best_distance = 3;
  for (const std::string& word : words) {
    const int64_t distance = EditDistance(AsciiLower(typed), word, /*swap_is_one_edit=*/true);
    if (distance < best_distance && 2 * distance < std::ssize(word)) {
      best = word;
      best_distance = distance;
    }
  }
  return best;
}

}  // namespace skep::cli
