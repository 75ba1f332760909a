#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/fs/location.h"
#include "storage/fs/walk_tree.h"
#include "storage/model/errors.h"
#include "storage/table/column_mapping.h"
#include "storage/table/file_facts.h"
#include "storage/table/first_layout.h"
#include "storage/table/inspect/duplicate_files.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/scan_cache.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

class Collector {
 public:
  Collector(fs::FileSystem& fs, std::string dir, FileSizes* found, ScanCache* tails)
      : fs_(fs), dir_(std::move(dir)), found_(found), tails_(tails) {}

  absl::StatusOr<std::map<int32_t, BucketSources>> Run(const acid::Selection& selection) {
    SKEP_RETURN_IF_ERROR(AddOriginals(selection.originals));
    std::vector<const acid::AcidDir*> dirs;
    if (selection.base) dirs.push_back(&*selection.base);
    for (const acid::AcidDir& delta : selection.deltas) dirs.push_back(&delta);
    std::vector<absl::StatusOr<std::vector<SourceFile>>> opened(dirs.size());
    ParallelFor(fs::RequestLimit(dir_), dirs.size(), [&](size_t i) {
      opened[i] = OpenFiles(dirs[i]->name);
      return opened[i].status();
    }).IgnoreError();  // they are reported in order below
    for (size_t i = 0; i < dirs.size(); ++i) {
      SKEP_RETURN_IF_ERROR(opened[i].status());
      SKEP_RETURN_IF_ERROR(AddAcidDirectory(*dirs[i], *std::move(opened[i])));
    }
    SKEP_RETURN_IF_ERROR(RecognizeFirstLayout(fs_, !selection.originals.empty(), buckets_));
    for (const auto& [bucket, files] : buckets_)
      SKEP_RETURN_IF_ERROR(CheckNoDuplicateFiles(fs_, files.inserts));
    return std::move(buckets_);
  }

 private:
  // Row ids of rows that carry none run on through the files of one bucket in path order (O-2,
  // O-6).
  using RowCounts = std::map<int32_t, int64_t>;

  absl::Status AddOriginals(const std::vector<acid::OriginalFile>& originals) {
    RowCounts counts;
    for (const acid::OriginalFile& original : originals) {
      const std::string path = fs::JoinPath(dir_, original.relative_path);
      const acid::DataFileName name = acid::ParseFileName(fs::BaseName(original.relative_path));
      SKEP_ASSIGN_OR_RETURN(auto tail, ReadFileTail(fs_, path, std::nullopt));
      if (tail == nullptr) continue;
      NoteFound(original.relative_path, *tail);
      SourceFile file{.path = path, .tail = tail};
      if (orc::HasAcidSchema(*tail)) {
        SKEP_RETURN_IF_ERROR(AddWithOwnIdentity(std::move(file)));
        continue;
      }
      if (name.kind != acid::FileKind::kOriginal) {
        return MalformedError(path,
                              "is not named as Hive names a data file (000001_0, 000001_0_copy_2): "
                              "its rows have no bucket, so no row ids. Only `skepctl load` can add "
                              "such a file");
      }
      SKEP_RETURN_IF_ERROR(AddSynthetic(std::move(file), name, 0, 0, &counts));
    }
    return absl::OkStatus();
  }

  // The data files of a base or delta, with their tails. Thread-safe.
  absl::StatusOr<std::vector<SourceFile>> OpenFiles(const acid::AcidDirName& dir) const {
    const std::string path = fs::JoinPath(dir_, dir.name);
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListVisibleFiles(fs_, path));
    SKEP_RETURN_IF_ERROR(CheckNoNestedCopy(path, names));
    std::vector<SourceFile> files;
    for (const std::string& relative : names) {
      const acid::FileKind kind = acid::ParseFileName(fs::BaseName(relative)).kind;
      if (kind == acid::FileKind::kBucket || kind == acid::FileKind::kOriginal)
        files.push_back({.path = fs::JoinPath(path, relative), .dir = dir});
    }
    SKEP_RETURN_IF_ERROR(
        ParallelFor(fs::RequestLimit(dir_), files.size(), [&](size_t i) -> absl::Status {
          SourceFile& file = files[i];
          if (acid::IsStreamingDelta(dir)) {
            SKEP_ASSIGN_OR_RETURN(file.logical_length, ReadFlushLength(fs_, file.path));
          }
          return LoadTail(file);
        }));
    return files;
  }

  absl::Status LoadTail(SourceFile& file) const {
    std::string identity;
    if (tails_ != nullptr) {
      if (const auto info = fs_.Stat(file.path); info.ok()) identity = FileIdentity(file, *info);
    }
    if (!identity.empty()) file.tail = tails_->FindTail(identity);
    if (file.tail != nullptr) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(file.tail, ReadFileTail(fs_, file.path, file.logical_length));
    if (!identity.empty() && file.tail != nullptr) tails_->InsertTail(identity, file.tail);
    return absl::OkStatus();
  }

  absl::Status AddAcidDirectory(const acid::AcidDir& dir, std::vector<SourceFile> files) {
    const size_t prefix = fs::JoinPath(dir_, dir.name.name).size() - dir.name.name.size();
    RowCounts counts;
    std::string acid_file;
    std::string raw_file;
    for (SourceFile& file : files) {
      const acid::DataFileName name = acid::ParseFileName(fs::BaseName(file.path));
      if (file.tail == nullptr) {
        SKEP_RETURN_IF_ERROR(CheckMayBeEmpty(file));
        continue;
      }
      NoteFound(file.path.substr(prefix), *file.tail);
      const bool is_acid = orc::HasAcidSchema(*file.tail);
      (is_acid ? acid_file : raw_file) = file.path;
      if (!acid_file.empty() && !raw_file.empty()) {
        return MalformedError(
            raw_file,
            fmt::format("holds plain rows beside {}, which holds ACID events: all "
                        "files of a directory have one format",
                        Printable(acid_file)));
      }
      SKEP_RETURN_IF_ERROR(is_acid ? AddAcidFile(std::move(file), name)
                                   : AddRawFile(std::move(file), name, dir, &counts));
    }
    return absl::OkStatus();
  }

  void NoteFound(const std::string& relative, const orc::Tail& tail) {
    if (found_ != nullptr) found_->emplace(relative, static_cast<int64_t>(tail.file_length));
  }

  // Inserts of none leave a file without bytes behind, deletes of none no file at all.
  static absl::Status CheckMayBeEmpty(const SourceFile& file) {
    if (file.dir->kind != acid::DirKind::kDeleteDelta) return absl::OkStatus();
    return CorruptError(file.path,
                        "an empty file in a delete delta: no writer leaves one, and its "
                        "deleted rows would reappear");
  }

  absl::Status AddAcidFile(SourceFile file, const acid::DataFileName& name) {
    if (name.kind == acid::FileKind::kOriginal) return AddWithOwnIdentity(std::move(file));
    SKEP_ASSIGN_OR_RETURN(file.bucket, BucketOfName(name, file.path));
    Place(std::move(file));
    return absl::OkStatus();
  }

  absl::Status AddRawFile(SourceFile file,
                          const acid::DataFileName& name,
                          const acid::AcidDir& dir,
                          RowCounts* counts) {
    if (name.kind == acid::FileKind::kBucket) {
      return CorruptError(file.path,
                          "has neither the six ACID columns nor hive.acid.version: not a file of a "
                          "full-ACID table");
    }
    const bool one_write_id = dir.name.min_write_id == dir.name.max_write_id;
    if (acid::IsAcidFormatByName(dir) || !one_write_id) {
      return MakeError(
          ErrorReason::kNotSupported,
          fmt::format("{} holds plain rows where a full-ACID table has ACID events only. It "
                      "looks like a compacted insert-only table; give its DDL with --ddl FILE",
                      Printable(file.path)),
          {{"path", file.path}, {"what", "insert-only table"}});
    }
    return AddSynthetic(
        std::move(file), name, dir.name.min_write_id, dir.name.statement.value_or(0), counts);
  }

  absl::Status AddSynthetic(SourceFile file,
                            const acid::DataFileName& name,
                            int64_t write_id,
                            int32_t statement,
                            RowCounts* counts) {
    SKEP_ASSIGN_OR_RETURN(file.bucket, BucketOfName(name, file.path));
    if (!acid::IsEncodableBucket(file.bucket, statement)) {
      return MalformedError(
          file.path,
          fmt::format(
              "has plain rows of statement {}, and row ids have room for statements up to {}",
              statement,
              acid::kMaxStatements - 1));
    }
    int64_t& rows = (*counts)[file.bucket];
    file.synthetic =
        SourceFile::Synthetic{.write_id = write_id,
                              .bucket_property = acid::EncodeBucket(file.bucket, statement),
                              .first_row_id = rows};
    rows += static_cast<int64_t>(file.tail->rows);
    Place(std::move(file));
    return absl::OkStatus();
  }

  // An ACID file under a name of originals says nothing of its bucket: its rows do.
  absl::Status AddWithOwnIdentity(SourceFile file) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<orc::AcidKey> first, ReadRowId(fs_, file, 0));
    if (!first) return absl::OkStatus();
    absl::StatusOr<acid::BucketProperty> bucket = acid::DecodeBucket(first->bucket);
    if (!bucket.ok()) return Annotate(bucket.status(), Printable(file.path));
    file.bucket = bucket->bucket;
    Place(std::move(file));
    return absl::OkStatus();
  }

  static absl::StatusOr<int32_t> BucketOfName(const acid::DataFileName& name,
                                              const std::string& path) {
    if (name.bucket < 0 || name.bucket >= acid::kMaxBuckets) {
      return MalformedError(path,
                            fmt::format("has a bucket number outside 0…{}", acid::kMaxBuckets - 1));
    }
    return static_cast<int32_t>(name.bucket);
  }

  void Place(SourceFile file) {
    BucketSources& bucket = buckets_[file.bucket];
    (file.holds_deletes() ? bucket.deletes : bucket.inserts).push_back(std::move(file));
  }

  fs::FileSystem& fs_;
  const std::string dir_;
  FileSizes* const found_;
  ScanCache* const tails_;
  std::map<int32_t, BucketSources> buckets_;
};

}  // namespace

absl::StatusOr<std::vector<fs::DirEntry>> ListVisibleEntries(fs::FileSystem& fs,
                                                             const std::string& dir) {
  std::vector<fs::DirEntry> files;
  const auto visit = [&](fs::TreeEntry& entry) {
    if (entry.name == acid::kUnfinishedFile) {
      return MalformedError(fs::ParentPath(entry.path),
                            "is the unfinished output of a compaction, whose transaction has not "
                            "committed; it is still running, or was interrupted");
    }
    entry.skip = IsSkippedEntry(entry);
    if (entry.skip || entry.kind == fs::EntryKind::kDirectory) return absl::OkStatus();
    if (entry.kind != fs::EntryKind::kFile)
      return MalformedError(entry.path, "is neither a file nor a directory");
    files.push_back({.name = entry.relative, .size = entry.size});
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(fs::WalkTree(fs, dir, visit, GoneIfNotFound));
  return files;
}

absl::StatusOr<std::vector<std::string>> ListVisibleFiles(fs::FileSystem& fs,
                                                          const std::string& dir) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> files, ListVisibleEntries(fs, dir));
  return Transformed(files, &fs::DirEntry::name);
}

absl::Status CheckNoNestedCopy(const std::string& dir, const std::vector<std::string>& files) {
  for (const std::string& file : files) {
    for (std::string up = fs::ParentPath(file); !up.empty(); up = fs::ParentPath(up)) {
      if (!acid::IsAcidDirName(fs::BaseName(up))) continue;
      if (files.front().starts_with(up + "/") && files.back().starts_with(up + "/")) continue;
      return MalformedError(fs::JoinPath(dir, up),
                            "is a base or delta inside another one, as a copy leaves it");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<int32_t, BucketSources>> CollectSources(fs::FileSystem& fs,
                                                                const std::string& dir,
                                                                const acid::Selection& selection,
                                                                FileSizes* found,
                                                                ScanCache* tails) {
  return Collector(fs, dir, found, tails).Run(selection);
}

bool RowsNeedCheck(const SourceFile& file, const WriteIdSnapshot& write_ids) {
  if (!file.dir || file.dir->kind == acid::DirKind::kBase) return false;
  return write_ids.RangeValidity(WriteId(file.dir->min_write_id),
                                 WriteId(file.dir->max_write_id)) != RangeAnswer::kAll;
}

std::vector<Column> ColumnsOfTail(const orc::Tail& tail) {
  HiveType root = orc::HasAcidSchema(tail) ? tail.root.children[orc::kRowField] : tail.root;
  if (root.kind != TypeKind::kStruct) return {Column{.name = "value", .type = root, .comment = ""}};
  std::vector<Column> columns;
  for (size_t i = 0; i < root.children.size(); ++i) {
    columns.push_back({AsciiLower(root.field_names[i]), std::move(root.children[i]), ""});
  }
  return columns;
}

std::vector<Column> NewestColumns(const std::map<int32_t, BucketSources>& sources) {
  std::vector<Column> newest;
  int64_t newest_id = 0;
  for (const auto& [bucket, files] : sources) {
    for (const SourceFile& file : files.inserts) {
      if (file.tail == nullptr) continue;
      const int64_t id = file.dir ? file.dir->max_write_id : acid::kOldestBase;
      std::vector<Column> columns = ColumnsOfTail(*file.tail);
      if (std::tuple(columns.size(), ColumnNamingOf(columns), id) >
          std::tuple(newest.size(), ColumnNamingOf(newest), newest_id)) {
        newest = std::move(columns);
        newest_id = id;
      }
    }
  }
  return newest;
}

}  // namespace skep::table
