#include "storage/compact/input_check.h"

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/walk_tree.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/source_errors.h"

namespace skep::compact {

namespace {

absl::Status Stranger(const std::string& path, std::string_view what) {
  return MakeError(ErrorReason::kMalformedDirectory,
                   fmt::format("{} {}: readers ignore it, and it would be removed with its "
                               "directory",
                               Printable(path),
                               what),
                   {{"path", path}});
}

}  // namespace

absl::Status CheckTreeNames(fs::FileSystem& fs, const std::string& path, TableKind kind) {
  // Manifests leave out flush-length files, so an insert-only table must not have one.
  const acid::FileKind refused =
      kind == TableKind::kFullAcid ? acid::FileKind::kOther : acid::FileKind::kFlushLength;
  // `path` itself may be empty: an overwrite without rows (H-8).
  std::vector<std::string> empty;
  const auto visit = [&](fs::TreeEntry& entry) -> absl::Status {
    const std::string parent = fs::ParentPath(entry.path);
    entry.skip = table::IsSkippedEntry(entry);
    if (entry.skip) {
      SKEP_ASSIGN_OR_RETURN(const bool data, table::MayHoldData(fs, parent, entry));
      return data ? Stranger(entry.path, "has a hidden name but may hold data") : absl::OkStatus();
    }
    if (entry.kind == fs::EntryKind::kOther)
      return Stranger(entry.path, "is neither a file nor a directory");
    if (entry.kind == fs::EntryKind::kFile && acid::ParseFileName(entry.name).kind == refused)
      return Stranger(entry.path, "is not named like a data file");
    std::erase(empty, parent);
    if (entry.kind == fs::EntryKind::kDirectory && !acid::IsUnionDirName(entry.name))
      empty.push_back(entry.path);
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(fs::WalkTree(fs, path, visit, table::GoneIfNotFound));
  return empty.empty() ? absl::OkStatus()
                       : Stranger(empty[0], "is a directory without a data file");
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
