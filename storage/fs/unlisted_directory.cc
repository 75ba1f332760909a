#include "storage/fs/unlisted_directory.h"

#include <random>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/fs/permissions.h"

namespace skep::fs {

absl::StatusOr<std::string> CreateSecretDirectory(FileSystem& fs, const std::string& parent) {
  const std::string unlisted = JoinPath(parent, kUnlistedDirectory);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(unlisted));
  SKEP_RETURN_IF_ERROR(RemoveModeBits(fs, unlisted, 0777 & ~kUnlistedMode));
  std::random_device device;  // the numbers of a Random can be foreseen from earlier ones
  std::string secret = JoinPath(
      unlisted, fmt::format("{:08x}{:08x}{:08x}{:08x}", device(), device(), device(), device()));
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(secret));
  SKEP_ASSIGN_OR_RETURN(const Permissions wanted, fs.GetPermissions(parent));
  SKEP_ASSIGN_OR_RETURN(const Permissions made, fs.GetPermissions(secret));
  if ((made.mode & 0777) != (wanted.mode & 0777))
    SKEP_RETURN_IF_ERROR(fs.SetPermissions(secret, wanted));
  return secret;
}

absl::StatusOr<std::optional<std::string>> FindSecretDirectory(FileSystem& fs,
                                                               const std::string& parent) {
  const std::string unlisted = JoinPath(parent, kUnlistedDirectory);
  SKEP_ASSIGN_OR_RETURN(const auto entries, ListOrEmpty(fs, unlisted));
  if (entries.empty()) return std::nullopt;
  return JoinPath(unlisted, entries.front().name);
}

}  // namespace skep::fs
