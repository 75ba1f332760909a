#include "server/state/locations/claims.h"

#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::state {
namespace {

// Of a place, as seen from a claim.
enum class Position {
  kAround,
  kInside,  // or the same directory
  kUnread,  // inside, where the table's readers do not look
};

// Skep removes these directories with all that they hold. Most names go on with a number.
bool IsOwnDirectory(std::string_view name) {
  constexpr std::array kPrefixes = {".skep-warehouse",
                                    ".skep-replica",
                                    ".skep-staging-",
                                    ".skep-tmp-",
                                    ".skep-import-",
                                    ".skep-compact-dir-"};
  return std::ranges::any_of(kPrefixes, [&](std::string_view prefix) {
    return prefix.ends_with('-') ? name.starts_with(prefix) : name == prefix;
  });
}

enum class Answer { kAllow, kWarn, kRefuse };

std::optional<Position> PositionOf(const Place& place, const Claim& claim) {
  const std::optional<std::string> path = place.Below(claim.directory);
  if (!path) return place.Holds(claim.directory) ? std::optional(Position::kAround) : std::nullopt;
  if (path->empty())
    return claim.kind == Claim::Kind::kRoot ? Position::kAround : Position::kInside;
  const auto names = SplitText(*path, '/');
  const bool is_unread =
      (claim.has_partitions && names.front().find('=') == std::string_view::npos) ||
      std::ranges::any_of(names, [](std::string_view name) {
        return name.starts_with('.') || name.starts_with('_');
      });
  return is_unread ? Position::kUnread : Position::kInside;
}

Answer AnswerFor(Claim::Kind kind, PlaceUse use, Position position) {
  using enum Claim::Kind;
  const auto allow_if = [](bool allowed) { return allowed ? Answer::kAllow : Answer::kRefuse; };
  if (kind == kRoot)
    return allow_if(position != Position::kAround || use == PlaceUse::kExternalTable);
  if (use == PlaceUse::kExternalTable) return allow_if(kind == kOwning || kind == kShared);
  if (use == PlaceUse::kRemove) return allow_if(kind == kPendingPurge);
  if (use == PlaceUse::kTransactionalTable || kind != kShared) return Answer::kRefuse;
  // Hive's users fill an external table with INSERT OVERWRITE DIRECTORY.
  if (use == PlaceUse::kReplace && position == Position::kInside) return Answer::kWarn;
  return allow_if(position == Position::kUnread);
}

std::string ClaimText(const Claim& claim) {
  if (claim.kind == Claim::Kind::kRoot)
    return Printable(claim.directory) +
           ", where the server has a warehouse root, its store or its backups";
  if (claim.table.table.empty()) return "the location of another table";
  std::string text = fmt::format("the location of {} ({})",
                                 ObjectName(claim.table, claim.partition),
                                 Printable(claim.directory));
  if (claim.id.is_none()) return text + ", which is being created or registered";
  if (claim.kind == Claim::Kind::kPendingPurge)
    return text + ", which was dropped and will be removed with all that it holds";
  if (claim.kind != Claim::Kind::kDropped) return text;
  return text +
         ", which was dropped but may be read until the older transactions in `skepctl show "
         "transactions` have ended, and for one more lease if the server aborts them";
}

}  // namespace

absl::Status Verdict::ToStatus(const Place& place) const {
  if (refusal.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kLocationNotAllowed,
                   refusal + "; choose another directory",
                   {{"path", place.spelling()}});
}

bool IsInTrash(const std::string& directory) {
  return (directory + "/").find("/.skep-trash/") != std::string::npos;
}

Verdict JudgeUse(std::span<const Claim> claims, const Place& place, PlaceUse use) {
  const std::string shown = Printable(place.spelling());
  if (use != PlaceUse::kRemove) {
    for (const std::string& key : place.keys()) {
      if (IsInTrash(key)) return {shown + " is in the trash, which expires"};
      if (std::ranges::any_of(SplitText(key, '/'), IsOwnDirectory))
        return {shown + " is in a directory for Skep's own files"};
    }
  }
  Verdict verdict;
  for (const Claim& claim : claims) {
    const std::optional<Position> position = PositionOf(place, claim);
    // The trash belongs to none of the tables around it.
    if (!position ||
        (use == PlaceUse::kRemove && IsInTrash("/" + place.Below(claim.directory).value_or(""))))
      continue;
    const Answer answer = AnswerFor(claim.kind, use, *position);
    if (answer == Answer::kRefuse) return {shown + " overlaps " + ClaimText(claim)};
    if (answer == Answer::kWarn && std::ranges::count(verdict.readers, claim.table) == 0)
      verdict.readers.push_back(claim.table);
  }
  return verdict;
}

}  // namespace skep::state
