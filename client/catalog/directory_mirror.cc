#include "client/catalog/directory_mirror.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/crc32c.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/move_markers.h"
#include "storage/fs/permissions.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

constexpr int64_t kMaxClaimBytes = 64 << 10;
constexpr int kMaxDepth = 64;

absl::Status CannotMirror(const std::string& path, std::string_view why) {
  return MakeError(ErrorReason::kLocationNotAllowed,
                   fmt::format("{} {}", Printable(path), why),
                   {{"path", path}});
}

bool IsFile(const fs::FileInfo& info) { return info.kind == fs::EntryKind::kFile; }

absl::Status AddEntries(fs::FileSystem& fs,
                        const std::string& top,
                        const std::string& dir,
                        std::map<std::string, fs::FileInfo>& tree) {
  const auto entries = fs.List(fs::JoinPath(top, dir));
  if (!dir.empty() && absl::IsNotFound(entries.status())) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(entries.status());
  for (const fs::DirEntry& entry : *entries) {
    const std::string name = fs::JoinPath(dir, entry.name);
    if (name == fs::kMoveClaimFile || name == fs::kMoveSealFile) continue;
    if (entry.kind == fs::EntryKind::kOther)
      return CannotMirror(fs::JoinPath(top, name),
                          "is neither a file nor a directory; move it out");
    const absl::StatusOr<fs::FileInfo> info = entry.kind == fs::EntryKind::kFile
                                                  ? fs.Stat(fs::JoinPath(top, name))
                                                  : fs::FileInfo{.kind = entry.kind};
    if (absl::IsNotFound(info.status())) continue;
    SKEP_ASSIGN_OR_RETURN(tree[name], info);
  }
  return absl::OkStatus();
}

absl::Status SyncAll(fs::FileSystem& fs, const std::set<std::string>& directories) {
  const std::vector<std::string> all(directories.begin(), directories.end());
  return ParallelFor(
      kManySyncs, all.size(), [&](size_t index) { return fs.SyncDirectory(all[index]); });
}

bool HoldsMarker(fs::FileSystem& fs,
                 const std::string& top,
                 std::string_view name,
                 const std::string& text) {
  return fs::ReadSmallFile(fs, fs::JoinPath(top, name), kMaxClaimBytes).value_or("") == text;
}

int64_t NewestWriteIn(const std::map<std::string, fs::FileInfo>& tree) {
  int64_t newest = 0;
  for (const auto& [name, info] : tree) {
    if (const auto dir = acid::ParseDirName(fs::BaseName(name)).value_or(std::nullopt))
      newest = std::max(newest, dir->max_write_id);
  }
  return newest;
}

}  // namespace

// A level at a time, so that the requests to remote storage overlap. What vanishes is left out.
absl::StatusOr<DirectoryMirror::Tree> DirectoryMirror::ListTree(const std::string& top) const {
  Tree tree;
  std::vector<std::string> level = {""};
  for (int depth = 0; !level.empty(); ++depth) {
    if (depth > kMaxDepth)
      return CannotMirror(fs::JoinPath(top, level.front()),
                          "is nested too deeply; is a link in a loop?");
    std::vector<Tree> found(level.size());
    const auto list = [&](size_t index) -> absl::Status {
      SKEP_RETURN_IF_ERROR(poll_());
      return AddEntries(fs_, top, level[index], found[index]);
    };
    SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, level.size(), list));
    level.clear();
    for (Tree& part : found) {
      for (const auto& [name, info] : part) {
        if (!IsFile(info)) level.push_back(name);
      }
      tree.merge(part);
    }
  }
  return tree;
}

// A link may lead to the source, which would then be taken for its own copy.
absl::Status DirectoryMirror::CheckNoLinks(const Tree& copy) const {
  if (copy.empty() || fs::IsUri(options_.to)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::string top, fs_.Canonical(options_.to));
  for (const auto& [name, info] : copy) {
    SKEP_ASSIGN_OR_RETURN(const std::string real, fs_.Canonical(fs::JoinPath(options_.to, name)));
    if (real != fs::JoinPath(top, name))
      return CannotMirror(fs::JoinPath(options_.to, name), "is a symbolic link; remove it");
  }
  return absl::OkStatus();
}

absl::StatusOr<DirectoryMirror::File> DirectoryMirror::Read(const std::string& path) const {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs_.OpenForRead(path));
  SKEP_ASSIGN_OR_RETURN(const uint32_t checksum, fs::ChecksumOf(*file, file->size(), poll_));
  return File{file->size(), checksum};
}

bool DirectoryMirror::HasChanged(const std::string& name, const fs::FileInfo& listed) const {
  const absl::StatusOr<fs::FileInfo> now = fs_.Stat(fs::JoinPath(options_.from, name));
  if (!now.ok()) return absl::IsNotFound(now.status());
  return now->size != listed.size || now->modified != listed.modified;
}

absl::Status DirectoryMirror::Compare(const Tree& source, const Tree& copy) {
  std::map<std::string, File> known = std::exchange(files_, {});
  std::vector<std::string> unread;
  for (const auto& [name, info] : copy) {
    const auto original = source.find(name);
    if (!IsFile(info) || original == source.end() || !IsFile(original->second) ||
        original->second.size != info.size)
      continue;
    const auto file = known.find(name);
    if (file != known.end() && file->second.size == info.size &&
        file->second.source_time == original->second.modified &&
        file->second.copy_time == info.modified) {
      files_.insert(known.extract(file));
    } else {
      unread.push_back(name);
    }
  }
  std::vector<std::optional<File>> equal(unread.size());
  const auto compare = [&](size_t index) -> absl::Status {
    const std::string& name = unread[index];
    const absl::StatusOr<File> original = Read(fs::JoinPath(options_.from, name));
    if (!original.ok() && HasChanged(name, source.at(name))) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(original.status());
    SKEP_ASSIGN_OR_RETURN(const File file, Read(fs::JoinPath(options_.to, name)));
    if (file.size == original->size && file.checksum == original->checksum)
      equal[index] = {file.size, file.checksum, source.at(name).modified, copy.at(name).modified};
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, unread.size(), compare));
  for (size_t i = 0; i < unread.size(); ++i) {
    if (const std::optional<File>& file = equal[i]) files_.emplace(unread[i], *file);
  }
  return absl::OkStatus();
}

absl::Status DirectoryMirror::CompareAndAsk(const Tree& source, const Tree& copy) {
  SKEP_RETURN_IF_ERROR(Compare(source, copy));
  for (const auto& [name, info] : copy) {
    if (IsFile(info) && !files_.contains(name)) SKEP_RETURN_IF_ERROR(options_.may_discard(name));
  }
  return absl::OkStatus();
}

absl::Status DirectoryMirror::CheckPartOfSource(const Tree& source, const Tree& copy) {
  if (NewestWriteIn(copy) > NewestWriteIn(source)) {
    return CannotMirror(options_.to,
                        "has later writes than " + Printable(options_.from) +
                            "; choose another destination, or if the table was moved there before "
                            "an older store was restored, repeat that restore with --moved");
  }
  for (const auto& [name, info] : copy) {
    if (!IsFile(info) || files_.contains(name)) continue;
    return CannotMirror(
        fs::JoinPath(options_.to, name),
        fmt::format(
            "{} {}; choose another destination, or move that file away",
            source.contains(name) ? "differs from" : "is not in",
            Printable(source.contains(name) ? fs::JoinPath(options_.from, name) : options_.from)));
  }
  return absl::OkStatus();
}

std::string DirectoryMirror::ClaimText() const {
  return fmt::format("skepctl move: a copy of {} from {}\n", options_.owner, options_.from);
}

std::string DirectoryMirror::SealText(const Tree& copy) const {
  std::string listing;
  for (const auto& [name, info] : copy) {
    listing += fmt::format("{} {} {}\n", name, info.size, info.modified.time_since_epoch().count());
  }
  return fmt::format("{}{} entries, {:08x}\n", ClaimText(), copy.size(), Crc32c(listing));
}

absl::Status DirectoryMirror::WriteMarker(std::string_view name, const std::string& text) {
  SKEP_RETURN_IF_ERROR(RemoveMarker(name));
  return fs::WriteSmallFile(fs_, fs::JoinPath(options_.to, name), text);
}

absl::Status DirectoryMirror::RemoveMarker(std::string_view name) {
  SKEP_RETURN_IF_ERROR(fs_.RemoveFile(fs::JoinPath(options_.to, name)));
  return fs_.SyncDirectory(options_.to);
}

absl::Status DirectoryMirror::Claim(const Tree& source, const Tree& copy) {
  if (!HoldsMarker(fs_, options_.to, fs::kMoveClaimFile, ClaimText())) {
    if (!HoldsMarker(fs_, options_.to, fs::kMoveSealFile, SealText(copy)))
      SKEP_RETURN_IF_ERROR(CheckPartOfSource(source, copy));
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(options_.to));
    SKEP_RETURN_IF_ERROR(WriteMarker(fs::kMoveClaimFile, ClaimText()));
  }
  if (HoldsMarker(fs_, options_.from, fs::kMoveClaimFile, ClaimText())) {
    SKEP_RETURN_IF_ERROR(RemoveMarker(fs::kMoveClaimFile));
    return CannotMirror(options_.to,
                        "is the same directory as " + Printable(options_.from) +
                            "; remove the old link or mount, and run the move again");
  }
  claimed_ = true;
  return absl::OkStatus();
}

absl::Status DirectoryMirror::Seal() {
  if (std::exchange(claimed_, false)) {
    SKEP_ASSIGN_OR_RETURN(const Tree copy, ListTree(options_.to));
    SKEP_RETURN_IF_ERROR(WriteMarker(fs::kMoveSealFile, SealText(copy)));
  }
  return RemoveMarker(fs::kMoveClaimFile);
}

absl::Status DirectoryMirror::RemoveSeal() { return RemoveMarker(fs::kMoveSealFile); }

absl::StatusOr<bool> DirectoryMirror::RemoveDiffering(const Tree& source, Tree& copy) {
  std::vector<std::string> doomed;
  for (auto it = copy.rbegin(); it != copy.rend(); ++it) {
    const auto& [name, info] = *it;
    const auto original = source.find(name);
    const bool stays = IsFile(info) ? files_.contains(name)
                                    : original != source.end() && !IsFile(original->second);
    if (!stays) doomed.push_back(name);
  }
  std::set<std::string> parents;
  for (const std::string& name : doomed) {
    const std::string path = fs::JoinPath(options_.to, name);
    SKEP_RETURN_IF_ERROR(poll_());
    SKEP_RETURN_IF_ERROR(IsFile(copy.at(name)) ? fs_.RemoveFile(path)
                                               : fs_.RemoveEmptyDirectory(path));
    copy.erase(name);
    limited_.erase(name);
    parents.erase(path);
    parents.insert(fs::ParentPath(path));
  }
  SKEP_RETURN_IF_ERROR(SyncAll(fs_, parents));
  return !doomed.empty();
}

absl::StatusOr<DirectoryMirror::File> DirectoryMirror::Copy(const std::string& name,
                                                            const fs::FileInfo& info) const {
  const std::string path = fs::JoinPath(options_.to, name);
  SKEP_RETURN_IF_ERROR(poll_());
  SKEP_ASSIGN_OR_RETURN(const fs::ExpectedContents written,
                        fs::CopyAndVerify(fs_, fs::JoinPath(options_.from, name), path, {}, poll_));
  SKEP_ASSIGN_OR_RETURN(const File read, Read(path));
  if (read.size != written.size || read.checksum != written.checksum) {
    return MakeError(ErrorReason::kCorruptFile,
                     Printable(path) +
                         " does not read as it was written; check that storage, and run the move "
                         "again",
                     {{"path", path}});
  }
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo copied, fs_.Stat(path));
  return File{read.size, read.checksum, info.modified, copied.modified};
}

// A base or delta inherits its permissions, as it did in the source.
absl::Status DirectoryMirror::LimitAccess(const Tree& source) {
  const auto is_delta = [](const auto& e) { return acid::IsAcidDirName(fs::BaseName(e.first)); };
  const int depth = std::ranges::any_of(source, is_delta) ? fs::kAnyDepth : 1;
  SKEP_RETURN_IF_ERROR(fs::LimitAccess(fs_, options_.to, {options_.from}, depth));
  for (const auto& [name, info] : source) {
    if (IsFile(info) || acid::IsAcidDirName(fs::BaseName(name)) || !limited_.insert(name).second)
      continue;
    SKEP_RETURN_IF_ERROR(poll_());
    SKEP_RETURN_IF_ERROR(fs::LimitAccess(
        fs_, fs::JoinPath(options_.to, name), {fs::JoinPath(options_.from, name)}, depth));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DirectoryMirror::CopyMissing(const Tree& source, const Tree& copy) {
  std::vector<std::string> names;
  std::set<std::string> parents;
  bool created = false;
  for (const auto& [name, info] : source) {
    if (copy.contains(name)) continue;
    const std::string path = fs::JoinPath(options_.to, name);
    if (IsFile(info)) {
      names.push_back(name);
      parents.insert(fs::ParentPath(path));
    } else {
      SKEP_RETURN_IF_ERROR(poll_());
      SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(path));
      created = true;
    }
  }
  std::vector<std::optional<File>> copied(names.size());
  const auto copy_one = [&](size_t index) -> absl::Status {
    const fs::FileInfo& info = source.at(names[index]);
    const absl::StatusOr<File> file = Copy(names[index], info);
    if (file.ok()) copied[index] = *file;
    return file.ok() || HasChanged(names[index], info) ? absl::OkStatus() : file.status();
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, names.size(), copy_one));
  for (size_t i = 0; i < names.size(); ++i) {
    const std::optional<File>& file = copied[i];
    incomplete_ |= !file;
    if (!file) continue;
    files_[names[i]] = *file;
    ++totals_.copied_files;
    totals_.copied_bytes += file->size;
  }
  SKEP_RETURN_IF_ERROR(SyncAll(fs_, parents));
  return created || !names.empty();
}

absl::StatusOr<bool> DirectoryMirror::Update() {
  incomplete_ = false;
  SKEP_ASSIGN_OR_RETURN(const Tree source, ListTree(options_.from));
  absl::StatusOr<Tree> copy = ListTree(options_.to);
  if (absl::IsNotFound(copy.status()) && !claimed_) copy = Tree();
  SKEP_RETURN_IF_ERROR(copy.status());
  if (!claimed_) SKEP_RETURN_IF_ERROR(CheckNoLinks(*copy));
  SKEP_RETURN_IF_ERROR(CompareAndAsk(source, *copy));
  if (!claimed_) SKEP_RETURN_IF_ERROR(Claim(source, *copy));
  SKEP_ASSIGN_OR_RETURN(const bool removed, RemoveDiffering(source, *copy));
  SKEP_RETURN_IF_ERROR(LimitAccess(source));
  SKEP_ASSIGN_OR_RETURN(const bool added, CopyMissing(source, *copy));
  return !removed && !added;
}

absl::Status DirectoryMirror::ReadCopy() {
  SKEP_ASSIGN_OR_RETURN(const Tree copy, ListTree(options_.to));
  std::vector<std::pair<const std::string, File>*> unread;
  files_.clear();
  for (const auto& [name, info] : copy) {
    if (IsFile(info)) unread.push_back(&*files_.emplace(name, File()).first);
  }
  const auto read = [&](size_t index) -> absl::Status {
    auto& [name, file] = *unread[index];
    SKEP_ASSIGN_OR_RETURN(file, Read(fs::JoinPath(options_.to, name)));
    return absl::OkStatus();
  };
  return ParallelFor(kFileWork, unread.size(), read);
}

}  // namespace skep::client
