#include "client/table/local/check_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/table/local/check_spelling.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/plan.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/faulty_indexes.h"
#include "storage/table/inspect/schema_inference.h"
#include "storage/table/inspect/skipped_files.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/record/manifest.h"
#include "storage/table/source_errors.h"

namespace skep::client {
namespace {

// Consecutive row ids of one file.
struct RowIdRun {
  orc::AcidKey first;
  orc::AcidKey last;
  const table::SourceFile* file = nullptr;
};

absl::Status CheckRunsDisjoint(std::vector<RowIdRun> runs) {
  std::ranges::sort(runs, {}, &RowIdRun::first);
  for (size_t i = 1; i < runs.size(); ++i) {
    const orc::AcidKey& key = runs[i].first;
    if (runs[i - 1].last < key) continue;
    return table::CorruptError(runs[i].file->path,
                               fmt::format("row id ({},{},{}) is also in {}",
                                           key.original_write_id,
                                           key.bucket,
                                           key.row_id,
                                           Printable(runs[i - 1].file->path)));
  }
  return absl::OkStatus();
}

class TableChecker {
 public:
  TableChecker(fs::FileSystem& fs, const LocalTable& local)
      : fs_(fs), local_(local), inference_(fs, local.directory) {}

  CheckReport Run() {
    const std::string& dir = local_.directory;
    Record(dir, local_.CheckPartitions(fs_));
    RecordUnread(dir, table::FindFilesOutsidePartitions(fs_, dir, local_.partitions));
    for (const std::string& partition : local_.partitions) {
      Record(local_.PathOf(partition), CheckPartition(partition));
    }
    for (const auto& [place, selection] : selections_) {
      if (local_.format == FileFormat::kOrc) Record(place, RecordFaultyIndexes(place, selection));
    }
    if (local_.columns) {
      Record(dir, inference_.CheckColumns(*local_.columns, local_.properties));
      RecordSpelling(*local_.columns);
    } else if (inference_.has_data() || report_.problems.empty()) {
      const absl::StatusOr<table::FileSchema> inferred = inference_.Infer();
      Record(dir, inferred.status());
      if (inferred.ok()) RecordSpelling(inferred->columns);
    }
    return std::move(report_);
  }

 private:
  void Record(const std::string& default_path, const absl::Status& status) {
    if (status.ok()) return;
    ErrorMetadata metadata = MetadataOf(status);
    metadata.emplace("path", default_path);
    const std::string message = MessageOf(status);
    if (std::ranges::count(report_.problems, message, &CheckFinding::message) > 0) return;
    if (IsChecksumMismatch(status) && !mismatched_.insert(metadata["path"]).second) return;
    report_.problems.push_back({metadata["path"], message});
  }

  void RecordUnread(const std::string& dir,
                    const absl::StatusOr<std::vector<table::UnreadFile>>& files) {
    if (!files.ok()) return Record(dir, files.status());
    for (const table::UnreadFile& file : *files) {
      (file.behind_base ? report_.warnings : report_.problems)
          .push_back({file.path, file.ToString()});
    }
  }

  void RecordSpelling(const std::vector<Column>& columns) {
    table::FieldSpelling spelling(fs_, columns, local_.format, local_.properties);
    for (const auto& [dir, selection] : selections_) {
      Record(dir, spelling.AddDirectory(dir, selection, local_.kind));
      if (!local_.columns) AddReplacedFiles(fs_, dir, selection, &spelling);
    }
    if (const auto found = DescribeSpelling(spelling, "TABLE", local_.kind)) {
      report_.problems.push_back({found->path, found->problem + "; " + found->remedy});
    }
  }

  absl::Status RecordFaultyIndexes(const std::string& dir, const acid::Selection& selection) {
    SKEP_ASSIGN_OR_RETURN(const auto paths,
                          table::FindFaultyIndexes(fs_, dir, compact::InputNames(selection)));
    std::string remedy = table::FaultyIndexRemedy("TABLE");
    if (!selection.originals.empty()) remedy += "; overwrite an external table with its own rows";
    for (const std::string& path : paths) {
      if (mismatched_.contains(path)) continue;
      report_.problems.push_back({path, table::DescribeFaultyIndex(path) + "; " + remedy});
    }
    return absl::OkStatus();
  }

  // Readers skip such a file: Hive writes them for empty buckets, but so does an interrupted copy.
  absl::Status RecordEmptyFiles(const std::string& dir, const acid::Selection& selection) {
    std::vector<std::string> live;
    if (selection.base) live.push_back(selection.base->name.name);
    for (const acid::AcidDir& delta : selection.deltas) live.push_back(delta.name.name);
    SKEP_ASSIGN_OR_RETURN(const table::Manifest files, table::ListInputFiles(fs_, dir, live));
    for (const auto& [name, size] : files) {
      if (size > 0 || acid::ParseFileName(fs::BaseName(name)).kind != acid::FileKind::kBucket)
        continue;
      if (files.contains(acid::FlushLengthFileName(name))) continue;  // not flushed yet
      const std::string path = fs::JoinPath(dir, name);
      report_.warnings.push_back(
          {path, Printable(path) + " is empty; if it had rows, restore it from a backup"});
    }
    return absl::OkStatus();
  }

  absl::Status CheckPartition(const std::string& partition) {
    const std::string dir = local_.PathOf(partition);
    SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, table::ListDirectory(fs_, dir));
    const auto selection = acid::SelectDirectories(listing, local_.write_ids, local_.visibility);
    if (!selection.ok()) return Annotate(selection.status(), Printable(dir));
    selections_.emplace_back(dir, *selection);
    RecordUnread(dir,
                 table::FindSkippedFiles(
                     fs_, dir, *selection, local_.write_ids, local_.visibility, local_.kind));
    SKEP_ASSIGN_OR_RETURN(table::ScanOptions options, local_.ScanOptionsFor(partition));
    if (local_.kind == TableKind::kInsertOnly) return CheckPlainFiles(dir, options);
    options.columns.emplace();  // the scan only counts; DecodeFile reads the values
    const auto scan = table::Scan::Open(fs_, dir, local_.write_ids, local_.visibility, options);
    if (!scan.ok()) {
      RecordDamagedDeltas(dir, *selection);
      return scan.status();
    }
    Record(dir, RecordEmptyFiles(dir, *selection));
    inference_.Add(dir, (*scan)->sources());
    for (const auto& [bucket, files] : (*scan)->sources())
      CheckBucket(dir, files, options.time_defaults);
    return CountRows(**scan);
  }

  absl::Status CheckPlainFiles(const std::string& dir, const table::ScanOptions& options) {
    SKEP_ASSIGN_OR_RETURN(
        const auto scan, table::Scan::Open(fs_, dir, local_.write_ids, local_.visibility, options));
    for (const table::ScanPiece& piece : scan->pieces()) {
      // The scan has better words for any other error.
      const absl::Status verified = VerifyOwnChecksum(piece.file);
      if (IsChecksumMismatch(verified)) Record(piece.file.path, verified);
    }
    absl::Status status = CountRows(*scan);
    report_.files += scan->stats().files_read;
    return status;
  }

  // Opening a scan stops at the first bad file; this finds those in the other deltas.
  void RecordDamagedDeltas(const std::string& dir, const acid::Selection& selection) {
    for (const acid::AcidDir& delta : selection.deltas) {
      acid::Selection alone;
      alone.deltas = {delta};
      Record(dir, table::CollectSources(fs_, dir, alone).status());
    }
  }

  void CheckBucket(const std::string& dir,
                   const table::BucketSources& files,
                   const orc::TimeDefaults& defaults) {
    std::vector<RowIdRun> runs;
    for (const auto& file : files.inserts) Record(file.path, DecodeFile(file, defaults, &runs));
    for (const auto& file : files.deletes) Record(file.path, DecodeFile(file, defaults, nullptr));
    Record(dir, CheckRunsDisjoint(std::move(runs)));
  }

  // Covers the bytes that decoding skips, such as indexes, which other readers use.
  absl::Status VerifyOwnChecksum(const table::SourceFile& file) {
    SKEP_ASSIGN_OR_RETURN(const auto opened, fs_.OpenForRead(file.path));
    SKEP_ASSIGN_OR_RETURN(
        const auto own,
        table::FindOwnContents(*opened, file.logical_length.value_or(opened->size())));
    return own ? fs::VerifyChecksum(fs_, file.path, *own) : absl::OkStatus();
  }

  absl::Status DecodeFile(const table::SourceFile& file,
                          const orc::TimeDefaults& defaults,
                          std::vector<RowIdRun>* runs) {
    ++report_.files;
    SKEP_RETURN_IF_ERROR(VerifyOwnChecksum(file));
    SKEP_ASSIGN_OR_RETURN(const auto reader,
                          table::OpenSource(fs_, file, {.time_defaults = defaults}, {}));
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, reader->Next());
      if (batch == nullptr) return absl::OkStatus();
      for (size_t i = 0; runs != nullptr && i < batch->row_id.size(); ++i) {
        // A change of the first layout repeats the id of its row.
        if (file.has_changes && batch->operation[i] != table::kInsertOperation) continue;
        const orc::AcidKey key{batch->original_write_id[i], batch->bucket[i], batch->row_id[i]};
        const bool continues =
            !runs->empty() && runs->back().file == &file && key.row_id > 0 &&
            runs->back().last == orc::AcidKey{key.original_write_id, key.bucket, key.row_id - 1};
        if (!continues) runs->push_back({key, key, &file});
        runs->back().last = key;
      }
    }
  }

  absl::Status CountRows(table::Scan& scan) {
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, scan.Next());
      if (batch == nullptr) break;
    }
    report_.rows += scan.stats().rows_returned;
    return absl::OkStatus();
  }

  fs::FileSystem& fs_;
  const LocalTable& local_;
  table::SchemaInference inference_;
  std::vector<std::pair<std::string, acid::Selection>> selections_;  // by directory
  std::set<std::string> mismatched_;                                 // paths
  CheckReport report_;
};

}  // namespace

CheckReport CheckTable(fs::FileSystem& fs, const LocalTable& local) {
  return TableChecker(fs, local).Run();
}

}  // namespace skep::client
