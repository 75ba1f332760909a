#include "client/catalog/replica/staging_area.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "client/table/copy_source.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/model/errors.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"
#include "storage/trash/trash.h"

namespace skep::client {
namespace {

constexpr std::string_view kClaimPrefix = "_claim_";  // and a ReplicaSource, with underscores

absl::StatusOr<bool> IsPresent(fs::FileSystem& fs, const std::string& path) {
  absl::Status status = fs.Stat(path).status();
  if (status.ok() || absl::IsNotFound(status)) return status.ok();
  return status;
}

// `top` and the directories of the files below it.
std::set<std::string> DirectoriesOf(const std::string& top, const PlannedDirectory& planned) {
  std::set<std::string> dirs = {top};
  for (const auto& [path, size] : planned.files)
    dirs.insert(fs::ParentPath(fs::JoinPath(top, path)));
  return dirs;
}

// The small files of a base or delta that hold no rows, by name. `from` is the source's partition.
absl::StatusOr<std::map<std::string_view, std::string>> MarkersOf(fs::FileSystem& fs,
                                                                  const std::string& from,
                                                                  const PlannedDirectory& planned,
                                                                  bool dropped) {
  constexpr int64_t kLargestMarker = 1 << 16;
  std::map<std::string_view, std::string> markers;
  if (planned.files.empty() && acid::DirKindOf(planned.name) == acid::DirKind::kBase)
    markers[acid::kEmptyBaseFile] = "";
  if (planned.source.empty()) {
    markers[acid::kAcidVersionFile] = orc::kAcidVersion;
    if (dropped) markers[acid::kDroppedFile] = "";
    return markers;
  }
  const std::string source = fs::JoinPath(from, planned.source);
  const absl::StatusOr<std::vector<fs::DirEntry>> theirs = fs.List(source);
  SKEP_RETURN_IF_ERROR(table::GoneIfNotFound(theirs.status(), source));
  for (const std::string_view name :
       {acid::kAcidVersionFile, acid::kDroppedFile, acid::kMetadataFile}) {
    // An output's metadata names a transaction of the source, and its suffix says the rest.
    if (std::ranges::count(*theirs, name, &fs::DirEntry::name) == 0 ||
        (planned.is_output && name == acid::kMetadataFile))
      continue;
    SKEP_ASSIGN_OR_RETURN(markers[name],
                          fs::ReadSmallFile(fs, fs::JoinPath(source, name), kLargestMarker));
  }
  return markers;
}

// The copy gets its name only once it is synced, because a later process does not sync it again.
absl::Status CopyAtomically(fs::FileSystem& fs,
                            const fs::RandomAccessFile& source,
                            const std::string& to,
                            int64_t size,
                            std::optional<uint32_t> checksum,
                            const fs::Poll& poll) {
  const std::string unfinished = fs::JoinPath(fs::ParentPath(to), "_" + fs::BaseName(to) + ".part");
  const bool renames = !fs.WritesAtomically(to);
  if (renames) SKEP_RETURN_IF_ERROR(fs.RemoveFile(unfinished));
  std::optional<fs::ExpectedContents> expected;
  if (checksum) expected = {size, *checksum};
  SKEP_RETURN_IF_ERROR(
      fs::CopyPrefix(fs, source, size, renames ? unfinished : to, expected, poll).status());
  return renames ? fs.RenameNoReplace(unfinished, to) : absl::OkStatus();
}

// The bases and deltas of a partition and of its trash, by NameWithoutVisibility. The empty name
// has the partition itself.
std::map<std::string, std::string> FindLenders(fs::FileSystem& fs, const std::string& dir) {
  std::vector<std::string> places = {dir};
  for (const auto& batch : trash::ListTrash(fs, dir).value_or(std::vector<trash::TrashBatch>()))
    places.push_back(batch.PathIn(dir));
  std::map<std::string, std::string> lenders = {{"", dir}};
  for (const std::string& place : places) {
    for (const fs::DirEntry& entry : fs.List(place).value_or(std::vector<fs::DirEntry>())) {
      if (const auto name = acid::ParseDirName(entry.name).value_or(std::nullopt))
        lenders.emplace(NameWithoutVisibility(*name), fs::JoinPath(place, entry.name));
    }
  }
  return lenders;
}

// Shares the file's blocks if the storage can.
absl::Status CloneFile(fs::FileSystem& fs,
                       const std::string& from,
                       const std::string& to,
                       int64_t size,
                       bool may_grow,
                       const fs::Poll& poll) {
  SKEP_RETURN_IF_ERROR(poll());
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(from));
  if (file->size() != size || fs.Stat(to).ok()) return absl::OkStatus();
  if (fs.WritesAtomically(to)) return fs.CopyObject(from, to);
  if (!may_grow && !fs::IsUri(to) &&
      ::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0)
    return absl::OkStatus();
  return CopyAtomically(fs, *file, to, size, std::nullopt, poll);
}

table::FileToVerify FileAtSource(const TableRow& source,
                                 const std::string& partition,
                                 const PlannedDirectory& dir,
                                 const std::string& path) {
  const std::string from = fs::JoinPath(PartitionDirectory(source.location, partition), dir.source);
  return {.path = fs::JoinPath(from, path),
          .size = dir.files.at(path),
          .checksum = FindChecksum(dir.checksums, path),
          .is_orc = source.format == FileFormat::kOrc,
          .may_grow = table::MayGrow(source.kind, dir.source + "/")};
}

}  // namespace

StagingArea::StagingArea(fs::FileSystem& fs, std::string location, fs::Poll poll)
    : fs_(fs),
      location_(std::move(location)),
      root_(fs::JoinPath(location_, kDirectory)),
      poll_(std::move(poll)) {}

absl::StatusOr<std::optional<ReplicaSource>> StagingArea::FindClaim(fs::FileSystem& fs,
                                                                    const std::string& location) {
  SKEP_ASSIGN_OR_RETURN(const auto entries,
                        fs::ListOrEmpty(fs, fs::JoinPath(location, kDirectory)));
  for (const fs::DirEntry& entry : entries) {
    if (entry.kind != fs::EntryKind::kFile || !entry.name.starts_with(kClaimPrefix)) continue;
    std::string text = entry.name.substr(kClaimPrefix.size());
    std::ranges::replace(text, '_', '/');
    if (const auto source = ReplicaSource::Parse(text)) return source;
  }
  return std::nullopt;
}

absl::Status StagingArea::Claim(const ReplicaSource& source) {
  claim_ = std::string(kClaimPrefix) + source.ToString();
  std::ranges::replace(claim_, '/', '_');
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(root_));
  const std::string path = fs::JoinPath(root_, claim_);
  SKEP_RETURN_IF_ERROR(fs_.RemoveFile(path));
  return fs::WriteSmallFile(fs_, path, "");
}

std::string StagingArea::StagedPath(const std::string& partition, const std::string& name) const {
  const auto dir = acid::ParseDirName(name).value_or(std::nullopt);
  return fs::JoinPath(PartitionDirectory(root_, partition),
                      dir ? NameWithoutVisibility(*dir) : name);
}

absl::Status StagingArea::Withdraw(const std::string& partition, const std::string& name) {
  const std::string dir = PartitionDirectory(location_, partition);
  const std::string path = fs::JoinPath(dir, name);
  const std::string staged = StagedPath(partition, name);
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(fs::ParentPath(staged)));
  SKEP_RETURN_IF_ERROR(fs::LimitAccess(fs_, PartitionDirectory(root_, partition), {dir}));
  absl::Status moved = fs_.RenameNoReplace(path, staged);
  // The daemon removes aborted outputs too.
  if (absl::IsAlreadyExists(moved) || absl::IsNotFound(moved)) moved = fs_.RemoveTree(path);
  SKEP_RETURN_IF_ERROR(moved);
  return fs_.SyncDirectory(dir);
}

// Gives the staged directory its markers, and no file that an earlier process left in vain.
absl::Status StagingArea::Prepare(const std::string& from,
                                  const PartitionPlan& plan,
                                  const PlannedDirectory& planned) {
  const std::string staged = StagedPath(plan.partition, planned.name);
  for (const std::string& dir : DirectoriesOf(staged, planned))
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(dir));
  if (planned.name.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> left, table::ListVisibleFiles(fs_, staged));
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs_.List(staged));
  for (const fs::DirEntry& entry : entries) {
    if (entry.kind == fs::EntryKind::kFile) left.push_back(entry.name);
  }
  for (const std::string& path : left) {
    if (!planned.files.contains(path))
      SKEP_RETURN_IF_ERROR(fs_.RemoveFile(fs::JoinPath(staged, path)));
  }
  SKEP_ASSIGN_OR_RETURN(const auto markers, MarkersOf(fs_, from, planned, plan.dropped));
  for (const auto& [name, bytes] : markers)
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, fs::JoinPath(staged, name), bytes));
  return absl::OkStatus();
}

// CopyUnlessThere compares what this stages with the source, and copies whatever is missing.
void StagingArea::Borrow(const std::string& similar, const PartitionPlan& plan) {
  const auto lenders = FindLenders(fs_, PartitionDirectory(similar, plan.partition));
  for (const PlannedDirectory& planned : plan.directories) {
    const auto name = acid::ParseDirName(planned.name).value_or(std::nullopt);
    const auto lender = lenders.find(name ? NameWithoutVisibility(*name) : "");
    if (lender == lenders.end()) continue;
    const std::string staged = StagedPath(plan.partition, planned.name);
    const bool may_grow = name && acid::IsStreamingDelta(*name);
    for (const auto& [path, size] : planned.files) {
      CloneFile(fs_,
                fs::JoinPath(lender->second, path),
                fs::JoinPath(staged, path),
                size,
                may_grow,
                poll_)
          .IgnoreError();
    }
  }
}

// A stream's file is whole at its flushed length, so only `size` bytes are copied.
absl::StatusOr<bool> StagingArea::CopyUnlessThere(const std::string& from,
                                                  const std::string& to,
                                                  int64_t size,
                                                  std::optional<uint32_t> checksum) {
  const auto source = fs_.OpenForRead(from);
  SKEP_RETURN_IF_ERROR(table::GoneIfNotFound(source.status(), from));
  if (!checksum) {
    SKEP_ASSIGN_OR_RETURN(const auto own, table::FindOwnContents(**source, size));
    if (own) checksum = own->checksum;
  }
  if (const auto earlier = fs_.OpenForRead(to); !absl::IsNotFound(earlier.status())) {
    SKEP_RETURN_IF_ERROR(earlier.status());
    if ((*earlier)->size() == size) {
      if (!checksum) {
        SKEP_ASSIGN_OR_RETURN(checksum, fs::ChecksumOf(**source, size, poll_));
      }
      SKEP_ASSIGN_OR_RETURN(const uint32_t found, fs::ChecksumOf(**earlier, size, poll_));
      if (found == checksum) return false;
    }
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(to));
  }
  SKEP_RETURN_IF_ERROR(CopyAtomically(fs_, **source, to, size, checksum, poll_));
  return true;
}

absl::Status StagingArea::LimitAccess(const TableRow& source,
                                      const std::vector<PartitionPlan>& plans) {
  return ParallelFor(kFileWork, plans.size(), [&](size_t i) {
    const std::string& name = plans[i].partition;
    return fs::LimitAccess(
        fs_, PartitionDirectory(root_, name), {PartitionDirectory(source.location, name)});
  });
}

absl::StatusOr<StagingArea::Totals> StagingArea::Fill(const TableRow& source,
                                                      const std::string& similar,
                                                      const std::vector<PartitionPlan>& plans) {
  struct Copy {
    const PartitionPlan* plan;
    const PlannedDirectory* dir;
    const FileSizes::value_type* file;
  };
  std::vector<Copy> dirs, files;
  for (const PartitionPlan& plan : plans) {
    for (const PlannedDirectory& dir : plan.directories) {
      dirs.push_back({&plan, &dir, nullptr});
      for (const auto& file : dir.files) files.push_back({&plan, &dir, &file});
    }
  }
  const auto prepare = [&](size_t i) {
    const PartitionPlan& plan = *dirs[i].plan;
    return Prepare(PartitionDirectory(source.location, plan.partition), plan, *dirs[i].dir);
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, dirs.size(), prepare));
  const auto borrow = [&](size_t i) {
    Borrow(similar, plans[i]);
    return poll_();
  };
  if (!similar.empty()) SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, plans.size(), borrow));
  std::atomic<int64_t> copied_files = 0, copied_bytes = 0;
  const auto copy = [&](size_t i) -> absl::Status {
    const auto& [plan, dir, file] = files[i];
    const auto& [path, size] = *file;
    const table::FileToVerify theirs = FileAtSource(source, plan->partition, *dir, path);
    // An output replaces files of the replica, which may be the only good ones.
    SKEP_RETURN_IF_ERROR(
        table::GoneIfNotFound(DecodeUnverifiedStripes(fs_, theirs, poll_), theirs.path));
    const std::string to = fs::JoinPath(StagedPath(plan->partition, dir->name), path);
    SKEP_ASSIGN_OR_RETURN(const bool copied,
                          CopyUnlessThere(theirs.path, to, size, theirs.checksum));
    copied_files += copied ? 1 : 0;
    copied_bytes += copied ? size : 0;
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, files.size(), copy));
  return Totals{copied_files, copied_bytes};
}

// A stream's file gives way to a longer copy while it is being read.
absl::Status StagingArea::ReplaceFile(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(fs::ParentPath(to)));
  if (fs_.WritesAtomically(to)) return fs_.CopyObject(from, to);
  SKEP_RETURN_IF_ERROR(poll_());
  std::error_code refused;
  if (!fs::IsUri(to)) std::filesystem::rename(from, to, refused);
  if (fs::IsUri(to) || refused) {
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(to));
    SKEP_RETURN_IF_ERROR(fs_.RenameNoReplace(from, to));
  }
  return fs_.SyncDirectory(fs::ParentPath(to));
}

absl::Status StagingArea::InstallDirectory(const std::string& partition,
                                           const PlannedDirectory& planned) {
  const std::string dir = PartitionDirectory(location_, partition);
  const std::string staged = StagedPath(partition, planned.name);
  const std::string target = fs::JoinPath(dir, planned.name);
  SKEP_ASSIGN_OR_RETURN(const bool exists, IsPresent(fs_, target));
  if (exists) {
    for (const auto& [path, size] : planned.files)
      SKEP_RETURN_IF_ERROR(ReplaceFile(fs::JoinPath(staged, path), fs::JoinPath(target, path)));
    return absl::OkStatus();
  }
  if (planned.is_output) {
    // The cleaner's proof. After a restore, inputs may be gone already.
    table::Manifest manifest;
    for (const std::string& input : planned.inputs) {
      absl::StatusOr<table::Manifest> files = table::ListInputFiles(fs_, dir, {input});
      if (absl::IsNotFound(files.status())) continue;
      SKEP_RETURN_IF_ERROR(files.status());
      manifest.merge(*files);
    }
    SKEP_RETURN_IF_ERROR(table::WriteManifest(fs_, staged, manifest));
  }
  for (const std::string& one : DirectoriesOf(staged, planned))
    SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(one));
  return fs_.RenameNoReplace(staged, target);
}

absl::Status StagingArea::Install(const TableRow& source, const std::vector<PartitionPlan>& plans) {
  const auto install = [&](size_t i) -> absl::Status {
    const std::string dir = PartitionDirectory(location_, plans[i].partition);
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(dir));
    SKEP_RETURN_IF_ERROR(
        fs::LimitAccess(fs_, dir, {PartitionDirectory(source.location, plans[i].partition)}));
    for (const PlannedDirectory& planned : plans[i].directories)
      SKEP_RETURN_IF_ERROR(InstallDirectory(plans[i].partition, planned));
    return fs_.SyncDirectory(dir);
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(kFileWork, plans.size(), install));
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs_.List(root_));
  for (const fs::DirEntry& entry : entries) {
    if (entry.name != claim_) SKEP_RETURN_IF_ERROR(fs_.RemoveTree(fs::JoinPath(root_, entry.name)));
  }
  return absl::OkStatus();
}

void StagingArea::Release(fs::FileSystem& unfenced) const {
  if (unfenced.RemoveFile(fs::JoinPath(root_, claim_)).ok())
    unfenced.RemoveEmptyDirectory(root_).IgnoreError();
}

absl::StatusOr<std::vector<std::string>> FindUncommitted(fs::FileSystem& fs,
                                                         const std::string& dir,
                                                         const FileRecord& record,
                                                         const ValidIds* ids) {
  std::vector<std::string> names;
  const absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, dir);
  if (absl::IsNotFound(listing.status())) return names;
  SKEP_RETURN_IF_ERROR(listing.status());
  for (const acid::AcidDir& listed : listing->dirs) {
    const acid::AcidDirName& name = listed.name;
    if (!table::FilesUnder(record.files, name.name).empty()) continue;
    if (ids == nullptr || !name.visibility.is_none() ||
        ids->RangeValidity(name.min_write_id, name.max_write_id) == RangeAnswer::kNone)
      names.push_back(name.name);
  }
  for (const acid::OriginalFile& file : listing->originals) {
    if (ids == nullptr) names.push_back(file.relative_path);
  }
  return names;
}

}  // namespace skep::client
