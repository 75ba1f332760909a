#include "server/duties/restore/reconcile_strays.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "server/duties/checks/table_survey.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

namespace skep::duties {
namespace {

constexpr std::string_view kRedoMove =
    "without its later rows: drop it with `skepctl drop table`, which keeps the files, and "
    "register "
    "it again";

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
  for (const auto& [id, table] : known.tables) locations.insert({table.location, table.moving_to});
  for (const auto& [id, dropped] : known.dropped_tables) locations.insert(dropped.location);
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

// An external table shows nothing, so its name is enough.
bool MayHaveMovedTo(fs::FileSystem& fs, const TableRow& table, const std::string& path) {
  const std::string name = fs::BaseName(path);
  if (table.location.empty() || (name != fs::BaseName(table.location) && name != table.name.table))
    return false;
  if (!IsTransactional(table.kind)) return true;
  const state::SweepTarget copy{table.id, table.name, path, table.schema.partition_columns.size()};
  const TableSurvey survey = SurveyTable(fs, copy, [] { return false; }).value_or(TableSurvey());
  return std::ranges::any_of(AllDirectories(survey).dirs, [&](const acid::AcidDir& dir) {
    return dir.name.max_write_id >= table.next_write_id.value();
  });
}

std::string AdviceForStray(fs::FileSystem& fs, const StoredState& known, const std::string& stray) {
  if (known.retired_locations.contains(stray))
    return "a move or a drop left it behind, so register it only if a table was created there "
           "since";
  std::vector<std::string> places = Subdirectories(fs, stray);
  places.insert(places.begin(), stray);
  for (const std::string& place : places) {
    for (const auto& [id, table] : known.tables) {
      if (known.retired_locations.contains(place) || !MayHaveMovedTo(fs, table, place)) continue;
      return fmt::format("if {} was moved {}, it is now back at {} {}",
                         table.name.ToString(),
                         place == stray ? "there" : "to " + Printable(place),
                         Printable(table.location),
                         kRedoMove);
    }
  }
  return fmt::format(
      "if a table was created there, register it; one that was moved there is back where it was, "
      "{}",
      kRedoMove);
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
      if (!complete) {
        strays.push_back({path, AdviceForStray(fs, known, path)});
      } else if (!known.retired_locations.contains(path)) {
        strays.push_back({path, "if it is one, register it"});
      }
    }
  }
  return strays;
}

}  // namespace skep::duties
