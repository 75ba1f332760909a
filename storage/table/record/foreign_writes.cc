#include "storage/table/record/foreign_writes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::table {
namespace {

// Whether all numbers in the name are below `id`. Every write looks at each delta of its partition,
// and this is much faster than parsing.
bool IsOlder(const std::string& name, int64_t id) {
  int64_t number = 0;
  for (const char* c = name.c_str(); *c != '\0' && number < id && number < INT64_MAX / 100; ++c)
    number = *c >= '0' && *c <= '9' ? number * 10 + (*c - '0') : 0;
  return number < id && number < INT64_MAX / 100;
}

}  // namespace

acid::Listing FindSuspects(const acid::Listing& listing, const ValidIds& ids, WriteId next) {
  acid::Listing suspects;
  for (const acid::AcidDir& dir : listing.dirs) {
    const int64_t last = dir.name.max_write_id;
    // A compaction names its base after the highest write id, even if that was aborted.
    if ((!next.is_none() && last >= next.value()) ||
        (ids.IsAborted(last) && !dir.IsCompactedBase() &&
         ids.RangeAborted(dir.name.min_write_id, last) == RangeAnswer::kAll))
      suspects.dirs.push_back(dir);
  }
  return suspects;
}

const acid::AcidDirName* FindUnissued(const acid::Listing& listing, WriteId next) {
  if (next.is_none() || listing.dirs.empty()) return nullptr;
  const auto id_of = [](const acid::AcidDir& dir) { return dir.name.max_write_id; };
  const acid::AcidDirName& newest = std::ranges::max_element(listing.dirs, {}, id_of)->name;
  return newest.max_write_id < next.value() ? nullptr : &newest;
}

std::string DescribeUnissued(const acid::AcidDirName& dir, WriteId next) {
  return fmt::format(
      "has write id {}, but the last one issued is {}", dir.max_write_id, next.value() - 1);
}

std::string DescribeUndeclared(int64_t write_id) {
  return fmt::format("was not written by the transaction that got write id {}", write_id);
}

absl::Status CheckUnwritten(fs::FileSystem& fs,
                            const TableRow& table,
                            WriteId write_id,
                            const std::vector<std::string>& partitions,
                            const std::string& own) {
  const int64_t id = write_id.value();
  return ParallelFor(
      fs::RequestLimit(table.location), partitions.size(), [&](size_t i) -> absl::Status {
        const auto entries = fs::ListOrEmpty(fs, PartitionDirectory(table.location, partitions[i]));
        // A writer needs no permission to read.
        if (fs::IsRefusedRead(entries.status())) return absl::OkStatus();
        SKEP_RETURN_IF_ERROR(entries.status());
        for (const fs::DirEntry& entry : *entries) {
          if (IsOlder(entry.name, id)) continue;
          const auto name = acid::ParseDirName(entry.name).value_or(std::nullopt);
          if (name && name->min_write_id <= id && id <= name->max_write_id && entry.name != own)
            return AheadOfStore(table, partitions[i], entry.name, DescribeUndeclared(id));
        }
        return absl::OkStatus();
      });
}

absl::Status AheadOfStore(const TableRow& table,
                          const std::string& partition,
                          const std::string& name,
                          std::string_view why) {
  const std::string path = fs::JoinPath(PartitionDirectory(table.location, partition), name);
  ErrorMetadata metadata{
      {"table", table.name.ToString()}, {"partition", partition}, {"path", path}};
  if (const auto dir = acid::ParseDirName(name).value_or(std::nullopt))
    metadata["write_id"] = std::to_string(dir->max_write_id);
  const std::string message = fmt::format(
      "{} has writes that Skep does not know, and so is ahead of the store: {} {}. Unless you have "
      "a newer store to start skepd on",
      table.name.ToString(),
      Printable(path),
      why);
  const std::string command = RepairCommand(table.name);
  metadata[kRemedyKey] = command;
  return MakeError(
      ErrorReason::kTableAheadOfStore, message + ", run `" + command + "`", std::move(metadata));
}

}  // namespace skep::table
