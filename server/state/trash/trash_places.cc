// The directories whose trash the purger expires, because no sweep visits them.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "server/state/history/row_places.h"
#include "server/state/impl.h"
#include "server/state/table_check.h"
#include "storage/base/text.h"
#include "storage/model/file_ownership.h"
#include "storage/model/known_properties.h"

namespace skep::state {
namespace {

// Each place is an attachment of the server. Its key is one of these and the directory.
constexpr std::string_view kTrashInsideKey = "skep.trash.inside.";
constexpr std::string_view kTrashBesideKey = "skep.trash.beside.";

Attachment EncodeTrashPlace(const TrashPlace& place) {
  const bool is_beside = place.kind == TrashPlace::Kind::kBeside;
  return {"",
          std::string(is_beside ? kTrashBesideKey : kTrashInsideKey) + place.directory,
          fmt::format("{} {}{}",
                      place.seq.value(),
                      place.left_at.time_since_epoch().count(),
                      place.kind == TrashPlace::Kind::kHeld ? " held" : "")};
}

TrashPlace DecodeTrashPlace(std::string_view prefix, const Attachment& stored) {
  std::vector<std::string_view> words = SplitText(stored.value, ' ');
  words.resize(3);
  using Kind = TrashPlace::Kind;
  const Kind inside = words[2].empty() ? Kind::kInside : Kind::kHeld;
  return {prefix == kTrashBesideKey ? Kind::kBeside : inside,
          stored.key.substr(prefix.size()),
          Timestamp(std::chrono::milliseconds(ParseInt64(words[1]).value_or(0))),
          CommitSeq(ParseInt64(words[0]).value_or(0))};
}

}  // namespace

void State::Impl::LeaveTrashOf(const TableRow& table, Now now, Unit& unit) {
  if (!IsTransactional(table.kind)) {
    LeaveTrashBeside(table, table.location, unit);
    for (const auto& [name, storage] : registry.Storage(table.id))
      LeaveTrashBeside(table, storage.location, unit);
    return;
  }
  const auto suspension = suspended.find(table.id);
  const bool is_held = ForbidsCleanup(table.properties) || !CheckNotDamaged(table.id).ok() ||
                       (suspension != suspended.end() && !ProgressOf(suspension->second.why));
  const TrashPlace place{is_held ? TrashPlace::Kind::kHeld : TrashPlace::Kind::kInside,
                         table.location,
                         now.wall,
                         unit.seq()};
  attachments.Apply(TableId(), {EncodeTrashPlace(place)}, unit);
}

void State::Impl::LeaveTrashBeside(const TableRow& table,
                                   const std::string& directory,
                                   Unit& unit) {
  if (directory.empty()) return;
  const bool is_inside = IsInside(directory, table.location);
  if (!is_inside || OwnsFiles(table)) {
    NoteRowPlace(
        *this, table.name, RowPlace::kExternal, is_inside ? table.location : directory, unit);
  }
  if (!OwnsFiles(table)) return;
  attachments.Apply(
      TableId(), {EncodeTrashPlace({.directory = directory, .seq = unit.seq()})}, unit);
}

void State::Impl::ForgetTrashIn(const std::string& directory, Unit& unit) {
  attachments.Apply(TableId(), {{"", std::string(kTrashInsideKey) + directory, ""}}, unit);
}

std::vector<TrashPlace> Trash::TrashPlaces() const {
  const Impl& s = *impl_;
  std::vector<TrashPlace> places;
  for (const std::string_view prefix : {kTrashInsideKey, kTrashBesideKey}) {
    for (const Attachment& one : s.attachments.WithPrefix(TableId(), "", std::string(prefix)))
      places.push_back(DecodeTrashPlace(prefix, one));
  }
  for (const auto& [name, id] : s.registry.names()) {
    const TableRow& table = *s.registry.Find(id);
    if (OwnsFiles(table)) places.push_back({.directory = table.location});
  }
  const CommitSeq oldest = s.live.OldestOr(s.published);
  std::set<std::string_view> restorable;
  for (const auto& [id, row] : s.registry.trashed()) restorable.insert(row.trash_path);
  std::erase_if(places, [&](const TrashPlace& place) {
    if (!s.CheckRootOf(place.directory).ok()) return true;
    // A table that has been registered there has its own rules for the trash.
    return place.kind != TrashPlace::Kind::kBeside &&
           (place.seq > oldest ||
            !s.registry.CheckLocation({}, place.directory, /*external=*/true).ok());
  });
  const Timestamp upgraded = s.UpgradeTime().value_or(Timestamp());
  for (TrashPlace& place : places) {
    place.kept_until = upgraded;
    place.is_restorable = restorable.contains(place.directory);
  }
  return places;
}

void Trash::ForgetTrashPlace(const TrashPlace& place, Unit& unit) {
  const Attachment stored = EncodeTrashPlace(place);
  if (impl_->attachments.Find(TableId(), "", stored.key) == stored.value)
    impl_->attachments.Apply(TableId(), {{"", stored.key, ""}}, unit);
}

}  // namespace skep::state
