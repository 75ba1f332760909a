#include "storage/table/placeholder_base.h"

#include <algorithm>

#include "storage/acid/markers.h"
#include "storage/base/status_macros.h"
#include "storage/table/sources.h"

namespace skep::table {

bool HasValidBase(const acid::Listing& listing, const WriteIdSnapshot& write_ids) {
  return std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
    const WriteId id(dir.name.max_write_id);
    return dir.name.kind == acid::DirKind::kBase &&
           (dir.IsCompactedBase() ? write_ids.IsValidBase(id) : write_ids.IsValid(id));
  });
}

absl::Status AddPlaceholderBase(fs::FileSystem& fs,
                                const std::string& dir,
                                const acid::Listing& listing) {
  if (std::ranges::any_of(listing.originals, [](const auto& file) { return file.size > 0; }))
    return absl::OkStatus();
  const std::string base = fs::JoinPath(dir, acid::kPlaceholderBase);
  const std::string file = fs::JoinPath(base, acid::kEmptyBaseFile);
  if (fs.Stat(file).ok()) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(base));
  const absl::Status written = fs::WriteSmallFile(fs, file, "");
  return absl::IsAlreadyExists(written) ? absl::OkStatus() : written;
}

absl::Status PrepareFirstBase(fs::FileSystem& fs, const std::string& dir) {
  const absl::StatusOr<acid::Listing> listing = ListDirectory(fs, dir);
  if (!listing.ok() || HasValidBase(*listing, EverythingVisible())) return absl::OkStatus();
  return AddPlaceholderBase(fs, dir, *listing);
}

absl::Status RemovePlaceholderBase(fs::FileSystem& fs, const std::string& dir) {
  return fs::IgnoreNotFound(fs.RemoveTree(fs::JoinPath(dir, acid::kPlaceholderBase)));
}

}  // namespace skep::table
