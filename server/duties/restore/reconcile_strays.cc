#include "server/duties/restore/reconcile_strays.h"

#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/duties/restore/lost_moves.h"
#include "storage/base/text.h"
#include "storage/fs/move_markers.h"

namespace skep::duties {
namespace {

std::vector<std::string> Subdirectories(fs::FileSystem& fs, const std::string& parent) {
  std::vector<std::string> paths;
  for (const auto& [name, kind] : fs.List(parent).value_or(std::vector<fs::DirEntry>())) {
    if (kind != fs::EntryKind::kFile && !name.starts_with('.'))
      paths.push_back(fs::JoinPath(parent, name));
  }
  return paths;
}

std::set<std::string> KnownLocations(const StoredState& known) {
  std::set<std::string> locations;
  for (const auto& [id, table] : known.tables) {
    if (!known.dropped_tables.contains(id)) locations.insert({table.location, table.moving_to});
  }
  for (const auto& [id, dropped] : known.dropped_tables) {
    if (!dropped.rests_in_trash()) locations.insert(dropped.location);
  }
  for (const auto& [key, partition] : known.partitions)
    locations.insert(partition.storage.location);
  locations.erase("");
  return locations;
}

// Where new tables are created.
std::set<std::string> DatabaseDirectories(fs::FileSystem& fs,
                                          const StoredState& known,
                                          const std::vector<std::string>& roots) {
  std::set<std::string> directories;
  for (const auto& [id, table] : known.tables) {
    // An external table may be outside the warehouse.
    if (IsTransactional(table.kind)) directories.insert(fs::ParentPath(table.location));
  }
  for (const auto& [name, database] : known.databases) {
    if (!database.location.empty()) directories.insert(database.location);
  }
  for (const std::string& root : roots) {
    for (const std::string& path : Subdirectories(fs, root)) {
      if (path.ends_with(".db")) directories.insert(path);
    }
  }
  return directories;
}

// The root, and the directories between it and `locations` that are in none of them.
std::set<std::string> DirectoriesAbove(const std::set<std::string>& locations,
                                       const std::string& root) {
  std::set<std::string> directories = {root};
  for (const std::string& location : locations) {
    if (!fs::IsInside(root, location)) continue;
    std::set<std::string> above;
    for (std::string path = location; path.size() > root.size(); path = fs::ParentPath(path)) {
      above.insert(path);
      if (locations.contains(path)) above.clear();
    }
    directories.merge(above);
  }
  return directories;
}

// Of the directories in `strays`, or directly below, that have a table's name, the one with the
// latest writes may be where it was moved. What a known drop or move left behind is not.
void AdviseOfMoves(fs::FileSystem& fs,
                   const StoredState& known,
                   std::vector<StrayDirectory>& strays) {
  std::multimap<std::string, std::pair<std::string, StrayDirectory*>> places;  // by name
  for (StrayDirectory& stray : strays) {
    if (known.retired_locations.contains(stray.path)) continue;
    places.insert({fs::BaseName(stray.path), {stray.path, &stray}});
    for (const std::string& path : Subdirectories(fs, stray.path)) {
      if (!known.retired_locations.contains(path))
        places.insert({fs::BaseName(path), {path, &stray}});
    }
  }
  for (const auto& [id, table] : known.tables) {
    if (!IsTransactional(table.kind) || known.dropped_tables.contains(id)) continue;
    std::map<int64_t, std::pair<std::string, StrayDirectory*>> copies;  // by highest write id
    for (const std::string& name : std::set{fs::BaseName(table.location), table.name.table}) {
      for (auto [it, end] = places.equal_range(name); it != end; ++it)
        copies.emplace(HighestWriteIdAt(fs, table, it->second.first).value_or(0), it->second);
    }
    if (copies.empty()) continue;
    const auto& [highest, copy] = *copies.rbegin();
    if (highest <= HighestWriteIdAt(fs, table, table.location).value_or(0)) continue;
    copy.second->advice += fmt::format(
        "; if {0} was moved, its later rows are missing unless you restore with --moved {0}={1}",
        table.name.ToString(),
        Printable(copy.first));
  }
}

}  // namespace

std::vector<StrayDirectory> FindStrayDirectories(fs::FileSystem& fs,
                                                 const StoredState& known,
                                                 const std::vector<std::string>& roots,
                                                 bool complete) {
  const std::set<std::string> locations = KnownLocations(known);
  std::set<std::string> parents = DatabaseDirectories(fs, known, roots);
  for (const std::string& root : roots) {
    if (!complete) parents.merge(DirectoriesAbove(locations, root));
  }
  std::vector<StrayDirectory> strays;
  for (const std::string& parent : parents) {
    for (const std::string& path : Subdirectories(fs, parent)) {
      if (locations.contains(path) || parents.contains(path)) continue;
      // A move leaves its source behind.
      if (complete && known.retired_locations.contains(path)) continue;
      if (!fs::CheckNoPartialMove(fs, path).ok()) continue;
      strays.push_back({path, "if a table was created there since the backup, register it"});
    }
  }
  if (!complete) AdviseOfMoves(fs, known, strays);
  return strays;
}

}  // namespace skep::duties
