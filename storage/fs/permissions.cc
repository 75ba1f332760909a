#include "storage/fs/permissions.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/fs/storage_fault.h"
#include "storage/fs/walk_tree.h"
#include "storage/model/errors.h"

namespace skep::fs {
namespace {

// The rwx bits that all members of the group are sure to have, and those of all users.
int MemberBits(const Permissions& one) { return (one.mode >> 3) & one.acl_floor; }
int CommonBits(const Permissions& one) { return MemberBits(one) & one.mode; }
bool IsOpenToAll(const Permissions& one) { return (CommonBits(one) & 05) == 05; }

bool AdmitTheSame(const Permissions& a, const Permissions& b) {
  return a.group == b.group && a.acl == b.acl && (a.mode & 077) == (b.mode & 077);
}

// Admits nobody whom `a` or `b` keeps out. Of two different groups, neither is left.
Permissions Intersect(Permissions a, Permissions b) {
  if (IsOpenToAll(b)) return a;
  if (IsOpenToAll(a)) {
    b.mode &= 07700 | (a.group == b.group ? MemberBits(a) : CommonBits(a)) << 3 | CommonBits(a);
    return b;
  }
  if (a.group == b.group && a.acl == b.acl) {
    a.mode &= 07700 | b.mode;
    return a;
  }
  const int members = a.group == b.group ? MemberBits(a) & MemberBits(b) : 0;
  return {.owner = a.owner, .group = a.group, .mode = (a.mode & 07700) | members << 3};
}

// Of a directory that only has to be searched, or of a file that only has to be read.
Permissions AsPassage(Permissions one, bool is_file = false) {
  const int shift = is_file ? 2 : 0;
  one.mode = (one.mode & 07700) | (one.mode >> shift & 011) * 07;
  one.acl_floor = (one.acl_floor >> shift & 01) * 07;
  return one;
}

// What the ACL of a file can have in common with that of a directory, on HDFS or in Linux's form.
std::string ReadBitsOf(std::string acl) {
  if (acl.starts_with('\2')) {
    for (size_t at = 6; at < acl.size(); at += 8) acl[at] &= 04;
    return acl;
  }
  std::string kept;
  for (const std::string_view entry : SplitText(acl, ','))
    if (!entry.starts_with("default:")) kept += entry.substr(0, entry.size() - 2);
  return kept;
}

// Whether a directory above `place` keeps out the same users as `passage`.
bool IsBehindTheLike(FileSystem& fs, const std::string& place, const Permissions& passage) {
  for (std::string dir = place; !dir.empty() && dir != ParentPath(dir);) {
    dir = ParentPath(dir);
    const Permissions above = AsPassage(fs.GetPermissions(dir).value_or(Permissions()));
    if (AdmitTheSame(above, passage) && (above.owner == passage.owner || (above.mode & 077) != 0))
      return true;
  }
  return false;
}

// An element has an error if the directory is missing or has no permissions.
absl::StatusOr<std::vector<absl::StatusOr<Permissions>>> GetAllPermissions(
    FileSystem& fs, const std::vector<std::string>& gates) {
  std::vector<absl::StatusOr<Permissions>> found(gates.size());
  const auto get = [&](size_t i) {
    found[i] = fs.GetPermissions(gates[i]);
    return absl::IsUnimplemented(found[i].status()) ? absl::OkStatus()
                                                    : IgnoreNotFound(found[i].status());
  };
  if (!gates.empty()) SKEP_RETURN_IF_ERROR(ParallelFor(RequestLimit(gates[0]), gates.size(), get));
  return found;
}

// The data files below `sources` (true), and the directories in between (false). An empty file may
// not have its permissions yet. What cannot be listed cannot be copied either.
absl::StatusOr<std::map<std::string, bool>> ListContents(FileSystem& fs,
                                                         const std::vector<std::string>& sources,
                                                         int depth) {
  std::vector<std::map<std::string, bool>> found(sources.size());
  const auto list = [&](size_t i) {
    const auto visit = [&](TreeEntry& entry) {
      const bool is_hidden = entry.name.starts_with('.') || entry.name.starts_with('_');
      entry.skip = is_hidden || entry.depth >= depth || entry.name.find('=') != entry.name.npos;
      if (is_hidden || entry.kind != EntryKind::kFile || SizeOf(fs, entry).value_or(1) == 0)
        return absl::OkStatus();
      for (std::string path = entry.path; path.size() > sources[i].size(); path = ParentPath(path))
        found[i].emplace(path, path == entry.path);
      return absl::OkStatus();
    };
    if (IsInCloud(sources[i])) return absl::OkStatus();
    return WalkTree(fs, sources[i], visit, [](const absl::Status& why, const std::string&) {
      return FaultOf(why) == StorageFault::kUnreachable ? why : absl::OkStatus();
    });
  };
  std::map<std::string, bool> all;
  if (depth == 0 || sources.empty()) return all;
  SKEP_RETURN_IF_ERROR(ParallelFor(RequestLimit(sources[0]), sources.size(), list));
  for (auto& some : found) all.merge(some);
  return all;
}

// Who may pass all `gates`, list those in `read`, and use their `contents`.
absl::StatusOr<Permissions> PassGates(FileSystem& fs,
                                      const std::set<std::string>& read,
                                      std::vector<std::string> gates,
                                      const std::map<std::string, bool>& contents,
                                      const std::string& place,
                                      std::string* conflict) {
  for (const auto& [path, is_file] : contents) gates.push_back(path);
  SKEP_ASSIGN_OR_RETURN(const auto found, GetAllPermissions(fs, gates));
  Permissions readers;
  int group_write = 0;
  for (size_t i = 0; i < gates.size(); ++i) {
    const bool is_source = read.contains(gates[i]);
    Permissions gate = found[i].value_or(Permissions());
    const auto inner = contents.find(gates[i]);
    if (!is_source) gate = AsPassage(gate, inner != contents.end() && inner->second);
    if (inner != contents.end()) {
      if (ReadBitsOf(gate.acl) == ReadBitsOf(readers.acl)) gate.acl = readers.acl;
      if (MemberBits(gate) != 0) gate.owner = readers.owner;  // any member may have written it
      if (AdmitTheSame(Intersect(readers, gate), readers)) continue;
    }
    if (is_source && found[i].ok()) group_write |= gate.mode & 020;
    if (IsOpenToAll(gate)) {
      if (IsOpenToAll(readers) && i == 0) readers = gate;
      continue;
    }
    if (IsUri(gates[i]) != IsUri(place)) gate = {.mode = 0700};  // its users are unknown there
    if (!is_source && IsBehindTheLike(fs, place, gate)) continue;
    if (gate.owner != readers.owner && (read.size() > 1 || MemberBits(gate) == 0))
      readers.owner.clear();
    const bool both_shared = (readers.mode & 077) != 0 && (gate.mode & 077) != 0;
    readers = Intersect(readers, gate);
    if (conflict != nullptr && both_shared && (readers.mode & 077) == 0) *conflict = gates[i];
  }
  // Colleagues and the daemon go on writing through the group that is left.
  if ((readers.mode & 050) == 050) readers.mode |= group_write;
  return readers;
}

// Who may read all `sources`. The directories that also hold `target` go on protecting the rows.
// `conflict` gets a directory that leaves only the owner because it admits another group.
absl::StatusOr<Permissions> FindReaders(FileSystem& fs,
                                        const std::vector<std::string>& sources,
                                        const std::string& target,
                                        int depth,
                                        std::string* conflict = nullptr) {
  if (IsInCloud(target) || !fs.CapabilitiesAt(target).permissions) return Permissions();
  const std::string place = Locate(fs, target).spelling();
  std::set<std::string> read, seen;
  std::vector<std::string> gates;
  for (const std::string& source : sources) {
    std::string dir = *read.insert(Locate(fs, source).spelling()).first;
    for (; !dir.empty() && !HasPathPrefix(place, dir) && seen.insert(dir).second;
         dir = ParentPath(dir))
      gates.push_back(dir);
  }
  SKEP_ASSIGN_OR_RETURN(const auto contents, ListContents(fs, {read.begin(), read.end()}, depth));
  return PassGates(fs, read, std::move(gates), contents, place, conflict);
}

// With `may_replace`, permissions that `path` has in common with its parent give way to those of
// the readers, because the parent still enforces them.
absl::Status CloseTo(FileSystem& fs,
                     const std::string& path,
                     Permissions readers,
                     bool may_replace) {
  if (IsOpenToAll(readers)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const Permissions own, fs.GetPermissions(path));
  // A group that may read goes on writing, as the daemon has to.
  if (readers.group == own.group && (readers.mode & 050) == 050) readers.mode |= own.mode & 020;
  Permissions wanted = Intersect(own, readers);
  if (AdmitTheSame(wanted, own)) return absl::OkStatus();
  if (may_replace && AdmitTheSame(own, fs.GetPermissions(ParentPath(path)).value_or(Permissions())))
    wanted = readers;
  wanted.mode |= own.mode & 02700;
  if (fs.SetPermissions(path, wanted).ok()) return absl::OkStatus();
  // The group may be one that this user cannot give.
  absl::Status closed = fs.SetPermissions(path, {.mode = own.mode & 0700});
  if (ReasonOf(closed) != ErrorReason::kStorageUnwritable) return closed;
  return MakeError(ErrorReason::kStorageUnwritable,
                   "cannot change the permissions of " + Printable(path) +
                       ", where more users could read the rows than can now; run this as its "
                       "owner, or give it the permissions of their table",
                   MetadataOf(closed));
}

}  // namespace

absl::Status LimitAccess(FileSystem& fs,
                         const std::string& dir,
                         const std::vector<std::string>& sources,
                         int depth) {
  // On the way into or out of their table's trash or staging directory, files keep their modes.
  const size_t own = dir.rfind("/.skep-");
  const auto stays = [&](const std::string& one) { return HasPathPrefix(one, dir.substr(0, own)); };
  if (own != dir.npos && std::ranges::all_of(sources, stays)) depth = 0;
  SKEP_ASSIGN_OR_RETURN(const Permissions readers, FindReaders(fs, sources, dir, depth));
  if (!IsOpenToAll(readers)) SKEP_RETURN_IF_ERROR(fs.CreateDirectories(dir));
  return CloseTo(fs, dir, readers, /*may_replace=*/true);
}

absl::Status CheckReadersCanStay(FileSystem& fs, const std::string& from, const std::string& to) {
  std::string conflict;
  SKEP_RETURN_IF_ERROR(FindReaders(fs, {from}, to, kAnyDepth, &conflict).status());
  if (conflict.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kLocationNotAllowed,
      fmt::format("{} and {} admit different groups, and the copy could have only one of them; {}",
                  Printable(from),
                  Printable(conflict),
                  HasPathPrefix(conflict, Locate(fs, from).spelling())
                      ? "give the directory and all in it the same group and ACL"
                      : "give a directory above " + Printable(to) + " the permissions of " +
                            Printable(conflict)),
      {{"path", to}});
}

absl::Status CreateOutputDirectory(FileSystem& fs,
                                   const std::string& dir,
                                   const std::vector<std::string>& sources) {
  SKEP_ASSIGN_OR_RETURN(const Permissions readers, FindReaders(fs, sources, dir, kAnyDepth));
  PosixFileSystem local(NewFileAccess::kUmask);
  SKEP_RETURN_IF_ERROR((IsUri(dir) ? fs : local).CreateDirectories(dir));
  return CloseTo(fs, dir, readers, /*may_replace=*/false);
}

absl::Status RenameKeepingAccess(FileSystem& fs, const std::string& from, const std::string& to) {
  SKEP_ASSIGN_OR_RETURN(Permissions readers, FindReaders(fs, {from}, to, /*depth=*/0));
  if (!IsOpenToAll(readers)) {
    SKEP_ASSIGN_OR_RETURN(const Permissions parent, fs.GetPermissions(ParentPath(to)));
    if (MemberBits(readers) != 0) readers.owner = fs.GetPermissions(from).value_or(readers).owner;
    if (!AdmitTheSame(Intersect(parent, readers), parent))
      SKEP_RETURN_IF_ERROR(CloseTo(fs, from, readers, /*may_replace=*/false));
  }
  return fs.RenameNoReplace(from, to);
}

absl::Status RemoveModeBits(FileSystem& fs, const std::string& path, int bits) {
  absl::StatusOr<Permissions> own = fs.GetPermissions(path);
  if (!own.ok()) return absl::IsUnimplemented(own.status()) ? absl::OkStatus() : own.status();
  if ((own->mode & bits) == 0) return absl::OkStatus();
  own->mode &= ~bits;
  return fs.SetPermissions(path, *own);
}

absl::Status CreatePrivateDirectory(FileSystem& fs, const std::string& dir) {
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(dir));
  return RemoveModeBits(fs, dir, 07);
}

}  // namespace skep::fs
