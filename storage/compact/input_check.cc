#include "storage/compact/input_check.h"

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::compact {

namespace {

constexpr int kMaxDepth = 16;  // N-10; deeper is a loop of links

absl::Status Stranger(const std::string& path, std::string_view what) {
  return MakeError(ErrorReason::kMalformedDirectory,
                   fmt::format("{} {}: readers ignore it, and it would be removed with its "
                               "directory; move it out of the table first",
                               Printable(path),
                               what),
                   {{"path", path}});
}

absl::Status CheckTree(
    fs::FileSystem& fs, const std::string& path, TableKind kind, int depth, bool* holds_data) {
  if (depth > kMaxDepth) return Stranger(path, "is nested too deeply below its table");
  const absl::StatusOr<std::vector<fs::DirEntry>> entries = fs.List(path);
  if (entries.status().code() == absl::StatusCode::kNotFound) {
    return MakeError(ErrorReason::kNotEnoughHistory,
                     Printable(path) + " was removed while it was being read",
                     {{"path", path}});
  }
  SKEP_RETURN_IF_ERROR(entries.status());
  for (const fs::DirEntry& entry : *entries) {
    if (table::IsSkippedEntry(entry)) {
      SKEP_ASSIGN_OR_RETURN(const bool data, table::MayHoldData(fs, path, entry));
      if (data)
        return Stranger(fs::JoinPath(path, entry.name), "has a hidden name but may hold data");
      continue;
    }
    const std::string below = fs::JoinPath(path, entry.name);
    switch (entry.kind) {
      case fs::EntryKind::kDirectory: {
        bool holds_data_below = acid::IsUnionDirName(entry.name);
        SKEP_RETURN_IF_ERROR(CheckTree(fs, below, kind, depth + 1, &holds_data_below));
        if (!holds_data_below) return Stranger(below, "is a directory without a data file");
        *holds_data = true;
        break;
      }
      case fs::EntryKind::kFile:
        // Manifests leave out flush-length files, so an insert-only table must not have one.
        if (acid::ParseFileName(entry.name).kind == (kind == TableKind::kFullAcid
                                                         ? acid::FileKind::kOther
                                                         : acid::FileKind::kFlushLength)) {
          return Stranger(below, "is not named like a data file");
        }
        *holds_data = true;
        break;
      case fs::EntryKind::kOther:
        return Stranger(below, "is neither a file nor a directory");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckTreeNames(fs::FileSystem& fs, const std::string& path, TableKind kind) {
  bool holds_data = false;  // none at all is no fault: an overwrite without rows (H-8)
  return CheckTree(fs, path, kind, 0, &holds_data);
}

absl::Status CheckInputNames(fs::FileSystem& fs,
                             const std::string& dir,
                             const std::vector<std::string>& inputs,
                             TableKind kind) {
  for (const std::string& input : inputs) {
    const auto name = acid::ParseDirName(input);
    if (!name.ok() || !name->has_value()) continue;  // originals: CollectSources knows their names
    SKEP_RETURN_IF_ERROR(CheckTreeNames(fs, fs::JoinPath(dir, input), kind));
  }
  return absl::OkStatus();
}

absl::Status LogHiddenData(fs::FileSystem& fs, const std::string& dir) {
  SKEP_ASSIGN_OR_RETURN(const auto beside, table::FindUnreadFiles(fs, dir, acid::Selection()));
  for (const table::UnreadFile& file : beside) {
    Log(LogLevel::kWarn, "compaction.unread_file", {{"path", file.path}, {"reason", file.reason}});
  }
  return absl::OkStatus();
}

}  // namespace skep::compact
