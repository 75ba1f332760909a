#include "storage/fs/walk_tree.h"

#include <utility>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::fs {

absl::StatusOr<int64_t> SizeOf(FileSystem& fs, const TreeEntry& entry) {
  if (entry.size) return *entry.size;
  SKEP_ASSIGN_OR_RETURN(const FileInfo info, fs.Stat(entry.path));
  return info.size;
}

absl::Status WalkTree(FileSystem& fs,
                      const std::string& top,
                      absl::FunctionRef<absl::Status(TreeEntry&)> visit,
                      const ListingFailure& on_failure) {
  constexpr int kDeepest = 32;  // below the 40 links after which the kernel gives up
  std::vector<TreeEntry> pending(1);
  pending[0].kind = EntryKind::kDirectory;
  pending[0].path = top;
  while (!pending.empty()) {
    TreeEntry entry = std::move(pending.back());
    pending.pop_back();
    if (entry.depth > 0) SKEP_RETURN_IF_ERROR(visit(entry));
    if (entry.skip || entry.kind != EntryKind::kDirectory) continue;
    if (entry.depth > kDeepest) {
      return MakeError(ErrorReason::kMalformedDirectory,
                       Printable(entry.path) +
                           " is nested too deeply below its table: check for a symbolic link loop",
                       {{"path", entry.path}});
    }
    const auto listed = fs.List(entry.path);
    if (!listed.ok()) {
      SKEP_RETURN_IF_ERROR(on_failure ? on_failure(listed.status(), entry.path) : listed.status());
      continue;
    }
    for (auto it = listed->rbegin(); it != listed->rend(); ++it)
      pending.push_back({*it,
                         JoinPath(entry.path, it->name),
                         JoinPath(entry.relative, it->name),
                         entry.depth + 1});
  }
  return absl::OkStatus();
}

}  // namespace skep::fs
