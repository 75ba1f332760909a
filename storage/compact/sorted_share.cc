#include "storage/compact/sorted_share.h"

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/policy.h"
#include "storage/compact/sizes.h"

namespace skep::compact {
namespace {

// The first line of the note, which is the same for most spellings of an order.
std::string OrderLine(std::string_view order) {
  std::string line = AsciiLower(order);
  std::erase_if(line, [](unsigned char c) { return c <= ' ' || c == '`'; });
  return line + "\n";
}

}  // namespace

absl::StatusOr<double> SortedShare(fs::FileSystem& fs,
                                   const std::string& dir,
                                   const acid::Selection& selection,
                                   std::string_view order) {
  constexpr int64_t kMaxNoteBytes = 1 << 20;
  if (!selection.base) return 0;
  const std::string base = fs::JoinPath(dir, selection.base->name.name);
  const auto note = fs::ReadSmallFile(fs, fs::JoinPath(base, acid::kOrderFile), kMaxNoteBytes);
  SKEP_RETURN_IF_ERROR(fs::IgnoreNotFound(note.status()));
  const std::string line = OrderLine(order);
  if (!note.ok() || !note->starts_with(line)) return 0;
  const double share = ParseDouble(note->substr(line.size())).value_or(0);
  SKEP_ASSIGN_OR_RETURN(const Sizes sizes, MeasureSelection(fs, dir, selection));
  const ObjectFacts facts = FactsOf(selection, sizes);
  if (facts.delta_bytes == 0) return share;
  return share * static_cast<double>(facts.base_bytes) /
         static_cast<double>(facts.base_bytes + facts.delta_bytes);
}

absl::Status NoteSortedShare(fs::FileSystem& fs,
                             const std::string& base_dir,
                             std::string_view order,
                             double share) {
  return fs::WriteSmallFile(fs,
                            fs::JoinPath(base_dir, acid::kOrderFile),
                            fmt::format("{}{:.6f}", OrderLine(order), share));
}

}  // namespace skep::compact
