#include "storage/table/inspect/trino_misreads.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

// Each method returns the cause, or an empty string.
class MisreadFinder {
 public:
  MisreadFinder(fs::FileSystem& fs,
                std::string dir,
                const ValidIds& write_ids,
                const acid::Visibility& visibility,
                const acid::Selection& selection)
      : fs_(fs),
        dir_(std::move(dir)),
        write_ids_(write_ids),
        visibility_(visibility),
        selection_(selection) {}

  absl::StatusOr<std::string> Check(const acid::AcidDirName& name) const {
    if (visibility_.Judge(name.visibility) == acid::Visibility::Answer::kAborted) {
      return CheckAbortedOutput(name);
    }
    if (name.kind == acid::DirKind::kBase) return CheckBase(name);
    const auto same = std::ranges::find_if(selection_.deltas, [&](const acid::AcidDir& chosen) {
      return KeyOf(chosen.name) == KeyOf(name);
    });
    if (same == selection_.deltas.end()) return std::string();
    if (same->name.name != name.name) {
      if (name.kind == acid::DirKind::kDeleteDelta) return std::string();
      return fmt::format(
          "Trino would read the same rows from {} and {}", name.name, same->name.name);
    }
    SKEP_ASSIGN_OR_RETURN(std::string cause, CheckBatch(name));
    if (!cause.empty() || name.kind != acid::DirKind::kDeleteDelta) return cause;
    return CheckDeleteFiles(name);
  }

 private:
  static std::tuple<acid::DirKind, int64_t, int64_t, int32_t> KeyOf(const acid::AcidDirName& name) {
    return {name.kind, name.min_write_id, name.max_write_id, name.statement.value_or(-1)};
  }

  struct Contents {
    std::vector<std::string> visible;
    bool has_manifest = false;  // Skep compacted it
  };

  // The cleaner may remove an aborted directory at any time.
  absl::StatusOr<Contents> List(const acid::AcidDirName& name) const {
    Contents contents;
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs_, fs::JoinPath(dir_, name.name)));
    for (const fs::DirEntry& entry : entries) {
      if (!acid::IsHiddenName(entry.name)) contents.visible.push_back(entry.name);
      contents.has_manifest |= entry.name == acid::kManifestFile;
    }
    return contents;
  }

  absl::StatusOr<std::string> CheckAbortedOutput(const acid::AcidDirName& name) const {
    const bool is_base = name.kind == acid::DirKind::kBase;
    const int64_t covered = selection_.base ? selection_.base->name.max_write_id : 0;
    if (name.max_write_id < covered || (name.max_write_id == covered && !is_base)) {
      return std::string();
    }
    SKEP_ASSIGN_OR_RETURN(const Contents contents, List(name));
    // A base with a manifest is complete, so it has the right rows. But on an object store its
    // files come and go one by one.
    if (is_base && contents.has_manifest ? fs_.RenamesAtomically(dir_) : contents.visible.empty())
      return std::string();
    return fmt::format("Trino would read {}, the output of an aborted compaction", name.name);
  }

  std::string CheckBase(const acid::AcidDirName& name) const {
    if (selection_.originals.empty() || !name.visibility.is_none()) return {};
    return fmt::format("Trino fails on original files beside {}, which it cannot see", name.name);
  }

  absl::StatusOr<std::string> CheckBatch(const acid::AcidDirName& name) const {
    const bool mixed =
        write_ids_.RangeValidity(name.min_write_id, name.max_write_id) == RangeAnswer::kSome;
    if (!mixed || !name.visibility.is_none()) return std::string();
    SKEP_ASSIGN_OR_RETURN(const Contents contents, List(name));
    if (contents.visible.empty() || contents.has_manifest) return std::string();
    return fmt::format("Trino would read the aborted or uncommitted rows in {}, a stream's batch",
                       name.name);
  }

  absl::StatusOr<std::string> CheckDeleteFiles(const acid::AcidDirName& name) const {
    const auto is_insert = [](const acid::AcidDir& delta) {
      return delta.name.kind == acid::DirKind::kDelta;
    };
    const bool has_rows = selection_.base || !selection_.originals.empty() ||
                          std::ranges::any_of(selection_.deltas, is_insert);
    if (!has_rows) return std::string();
    SKEP_ASSIGN_OR_RETURN(const Contents contents, List(name));
    for (const std::string& file : contents.visible) {
      const acid::DataFileName parsed = acid::ParseFileName(file);
      if (parsed.kind != acid::FileKind::kBucket ||
          file == acid::BucketFileName(static_cast<int32_t>(parsed.bucket)))
        continue;
      return fmt::format("Trino would ignore the deletes in {}/{}, because of its attempt suffix",
                         name.name,
                         Printable(file));
    }
    return std::string();
  }

  fs::FileSystem& fs_;
  const std::string dir_;
  const ValidIds& write_ids_;
  const acid::Visibility& visibility_;
  const acid::Selection& selection_;
};

}  // namespace

absl::StatusOr<std::optional<TrinoMisread>> FindTrinoMisread(fs::FileSystem& fs,
                                                             const std::string& dir,
                                                             const acid::Listing& listing,
                                                             const WriteIdSnapshot& write_ids,
                                                             const acid::Visibility& visibility) {
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(listing, write_ids, visibility));
  if (!selection.originals.empty() && fs.Stat(fs::JoinPath(dir, acid::kPlaceholderBase)).ok())
    return TrinoMisread{fmt::format("{} hides the original files", acid::kPlaceholderBase)};
  const MisreadFinder finder(fs, dir, write_ids.ids, visibility, selection);
  for (const acid::AcidDir& listed : listing.dirs) {
    SKEP_ASSIGN_OR_RETURN(std::string cause, finder.Check(listed.name));
    if (cause.empty()) continue;
    const int64_t open = write_ids.ids.MinOpen();
    return TrinoMisread{std::move(cause), open <= listed.name.max_write_id ? open : 0};
  }
  return std::nullopt;
}

absl::StatusOr<std::string> FindFileOfOtherBucket(fs::FileSystem& fs,
                                                  const std::string& dir,
                                                  const WriteIdSnapshot& write_ids,
                                                  const acid::Visibility& visibility) {
  const absl::StatusOr<acid::Listing> listing = ListDirectory(fs, dir);
  if (absl::IsNotFound(listing.status())) return std::string();
  SKEP_RETURN_IF_ERROR(listing.status());
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(*listing, write_ids, visibility));
  SKEP_ASSIGN_OR_RETURN(const FileSizes files,
                        ListDataFiles(fs, dir, selection, TableKind::kFullAcid));
  for (const auto& [path, size] : files) {
    if (size > 0 && acid::ParseFileName(fs::BaseName(path)).bucket > 0) return path;
  }
  return std::string();
}

}  // namespace skep::table
