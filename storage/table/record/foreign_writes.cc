#include "storage/table/record/foreign_writes.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/clock.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/storage_fault.h"
#include "storage/fs/walk_tree.h"
#include "storage/model/errors.h"
#include "storage/model/stream_positions.h"
#include "storage/table/for_each.h"
#include "storage/table/record/recorded_files.h"

namespace skep::table {
namespace {

constexpr char kUnissuedIdKey[] = "write_id";

// Whether anything in `dir` was written before `time`. Where files can be renamed, LOAD DATA moves
// older ones in, so there only directories and files with row ids count.
absl::StatusOr<bool> WasWrittenBefore(fs::FileSystem& fs,
                                      const std::string& dir,
                                      TableKind kind,
                                      Timestamp time) {
  const bool has_rename = !fs::IsObjectStore(dir);
  std::vector<std::string> paths;
  if (has_rename) paths.push_back(dir);
  const auto visit = [&](fs::TreeEntry& entry) {
    entry.skip = has_rename && (kind != TableKind::kFullAcid || !entry.name.starts_with("bucket_"));
    if (!entry.skip && entry.kind != fs::EntryKind::kDirectory) paths.push_back(entry.path);
    return absl::OkStatus();
  };
  const auto on_failure = [has_rename](const absl::Status& error, const std::string&) {
    // The directory's own time must do if only its writer may open it.
    return has_rename && fs::IsRefusedRead(error) ? absl::OkStatus() : fs::IgnoreNotFound(error);
  };
  SKEP_RETURN_IF_ERROR(fs::WalkTree(fs, dir, visit, on_failure));
  for (const std::string& path : paths) {
    const absl::StatusOr<fs::FileInfo> info = fs.Stat(path);
    SKEP_RETURN_IF_ERROR(fs::IgnoreNotFound(info.status()));
    if (info.ok() && info->modified < time) return true;
  }
  return false;
}

// SHOW CREATE TABLE leaves their positions out.
std::string AdviceOnStreams(const TableRow& table) {
  const auto is_position = [](const auto& one) {
    return one.first.starts_with(kStreamPositionPrefix);
  };
  if (std::ranges::none_of(table.properties, is_position)) return "";
  return fmt::format(
      ". Its streams would then repeat their rows, so first note the `{}` properties in `skepctl "
      "describe`, and set them again",
      kStreamPositionPrefix);
}

}  // namespace

absl::Status ForeignWriteCheck::Run(const acid::Listing& listing) const {
  SKEP_RETURN_IF_ERROR(CheckEarlyIds(listing));
  return CheckIssued(listing);
}

absl::Status ForeignWriteCheck::CheckEarlyIds(const acid::Listing& listing) const {
  const auto& early = record_.issued.early;
  if (early.empty()) return absl::OkStatus();
  std::vector<acid::AcidDirName> suspects;
  for (const acid::AcidDir& dir : listing.dirs) {
    const int64_t id = dir.name.max_write_id;
    if (id >= early.begin()->first && id < record_.issued.next.value() &&
        FilesUnder(record_.files, dir.name.name).empty())
      suspects.push_back(dir.name);
  }
  return ForEachRequest(table_.location, suspects.size(), [&](size_t i) -> absl::Status {
    const acid::AcidDirName& dir = suspects[i];
    const Timestamp since = std::prev(early.upper_bound(dir.max_write_id))->second;
    SKEP_ASSIGN_OR_RETURN(const bool is_older,
                          WasWrittenBefore(fs_, PathOf(dir.name), table_.kind, since));
    if (!is_older) return absl::OkStatus();
    const std::string why = fmt::format(
        "was there before this server issued write id {} (if you are sure that a client of this "
        "server wrote it, its times are wrong: touch it and its files with a time after {}, and it "
        "will count as part of that write)",
        dir.max_write_id,
        FormatRfc3339(since));
    return AheadOfStore(dir.name, why);
  });
}

absl::Status ForeignWriteCheck::CheckIssued(const acid::Listing& listing) const {
  const WriteId next = record_.issued.next;
  if (next.is_none() || listing.dirs.empty()) return absl::OkStatus();
  const auto id_of = [](const acid::AcidDir& dir) { return dir.name.max_write_id; };
  const acid::AcidDirName& newest = std::ranges::max_element(listing.dirs, {}, id_of)->name;
  if (newest.max_write_id < next.value()) return absl::OkStatus();
  const std::string why = fmt::format(
      "has write id {}, but the last one issued is {}", newest.max_write_id, next.value() - 1);
  const absl::Status error = AheadOfStore(newest.name, why);
  ErrorMetadata metadata = MetadataOf(error);
  metadata[kUnissuedIdKey] = std::to_string(newest.max_write_id);
  return MakeError(ReasonOf(error), MessageOf(error), std::move(metadata));
}

absl::Status ForeignWriteCheck::AheadOfStore(const std::string& name, std::string_view why) const {
  // A reply has no room for a long path twice.
  const std::string location = table_.location.size() > 300 ? "TABLE_DIRECTORY" : table_.location;
  return MakeError(
      ErrorReason::kTableAheadOfStore,
      fmt::format("{0} is ahead of the store: {1} {2}{4}. If "
                  "there is a newer store, start skepd on that. If the directory does not belong "
                  "to the table, move it out and wait for the next check. Otherwise save the "
                  "output of SHOW CREATE TABLE to FILE, run `skepctl drop table {0}` (the files "
                  "stay), and run `skepctl register table {0} {3} --ddl FILE`{5}",
                  table_.name.ToString(),
                  Printable(PathOf(name)),
                  why,
                  Printable(location),
                  AdviceOnReusedIds(),
                  AdviceOnStreams(table_)),
      {{"table", table_.name.ToString()}, {"path", PathOf(name)}});
}

std::string ForeignWriteCheck::PathOf(const std::string& name) const {
  return fs::JoinPath(PartitionDirectory(table_.location, record_.partition), name);
}

// The server's own abort of such an id says nothing about another system's write.
std::string ForeignWriteCheck::AdviceOnReusedIds() const {
  std::vector<std::string> periods;
  const auto& early = record_.issued.early;
  for (auto next = early.begin(); next != early.end();) {
    const auto& [first, since] = *next++;
    const int64_t end = next == early.end() ? record_.issued.next.value() : next->first;
    if (first < end && write_ids_.ids.RangeValidity(first, end - 1) != RangeAnswer::kAll)
      periods.push_back(fmt::format("from {} since {}", first, FormatRfc3339(since)));
  }
  if (periods.empty()) return "";
  return fmt::format(
      ". Note for `register` that this server has issued write ids {}; older directories with such "
      "ids are another system's",
      JoinText(periods, " and "));
}

bool IsStillAhead(const absl::Status& error, const IssuedWriteIds& issued) {
  const std::optional<int64_t> id = ParseInt64(MetadataOf(error)[kUnissuedIdKey]);
  return !issued.next.is_none() && (!id || *id >= issued.next.value());
}

}  // namespace skep::table
