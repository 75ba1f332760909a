#include "storage/compact/sizes.h"

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/fs/walk_tree.h"

namespace skep::compact {

int64_t Sizes::Of(const std::string& directory) const {
  const auto found = directories.find(directory);
  return found == directories.end() ? 0 : found->second;
}

absl::StatusOr<Sizes> MeasureSelection(fs::FileSystem& fs,
                                       const std::string& dir,
                                       const acid::Selection& selection) {
  Sizes sizes;
  const auto add = [&](const acid::AcidDir& chosen) -> absl::Status {
    int64_t& bytes = sizes.directories[chosen.name.name] = 0;
    return fs::WalkTree(
        fs, fs::JoinPath(dir, chosen.name.name), [&](fs::TreeEntry& entry) -> absl::Status {
          entry.skip = acid::IsHiddenName(entry.name);
          if (entry.skip || entry.kind == fs::EntryKind::kDirectory) return absl::OkStatus();
          SKEP_ASSIGN_OR_RETURN(const int64_t size, fs::SizeOf(fs, entry));
          bytes += size;
          return absl::OkStatus();
        });
  };
  if (selection.base) SKEP_RETURN_IF_ERROR(add(*selection.base));
  for (const acid::AcidDir& delta : selection.deltas) SKEP_RETURN_IF_ERROR(add(delta));
  for (const acid::OriginalFile& file : selection.originals) sizes.originals += file.size;
  return sizes;
}

}  // namespace skep::compact
