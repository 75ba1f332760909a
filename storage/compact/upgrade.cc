#include "storage/compact/upgrade.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/event_output.h"
#include "storage/compact/verify.h"
#include "storage/model/errors.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/table/delete_set.h"
#include "storage/table/first_layout.h"
#include "storage/table/row_versions.h"
#include "storage/table/source_errors.h"

namespace skep::compact {
namespace {

// For all threads together, beside the stripes that they build. A thread first uses its share for
// the readers of changes, and then for RowVersions.
constexpr int64_t kChangeMemory = 64 << 20;
constexpr size_t kMaxUpgradeThreads = 6;
constexpr size_t kMaxOpenChanges = 32;

bool AsksForUpgrade(const CompactionRequest& request) {
  return request.properties.contains(kUpgradeOverride);
}

// The rows of a bucket, once with the write ids of their versions and once as they are written.
struct RowDigests {
  KeyDigest versions;
  KeyDigest rows;

  void Add(const orc::AcidRun& run) {
    const int64_t count = run.row_id_step == 1 ? run.length : 1;
    for (int64_t i = 0; i < run.length; i += count) {
      versions += KeyDigest::Of({run.KeyAt(i), count, run.current_write_id});
      rows += KeyDigest::Of({run.KeyAt(i), count, run.original_write_id});
    }
  }
};

// Roughly what a reader of the file holds: a decoded batch, and a window on each stream.
int64_t MemoryToRead(const SurveyedFile& file, const MergeOptions& merge) {
  constexpr int64_t kBatchBytes = 1 << 20, kExpansion = 6;
  constexpr int64_t kLeastPerColumn = 16 << 10, kMostPerColumn = 1 << 20;
  int64_t bytes = 0;
  for (const SurveyedStripe& stripe : file.stripes) bytes = std::max(bytes, stripe.bytes);
  const int64_t columns = std::ssize(merge.columns) + 1;
  return std::min(kBatchBytes, (file.valid.count + file.invalid) * file.row_bytes) +
         std::clamp(bytes * kExpansion, columns * kLeastPerColumn, columns * kMostPerColumn);
}

// Confined to one thread.
class BucketUpgrade {
 public:
  BucketUpgrade(fs::FileSystem& fs,
                const BucketInputs& inputs,
                const MergeOptions& merge,
                int64_t memory,
                const Action& poll)
      : fs_(fs), inputs_(inputs), merge_(merge), memory_(memory), poll_(poll) {}

  // `deletes` has the events of the bucket's delete deltas, and may be null.
  absl::StatusOr<MergeTotals> Write(const std::string& path,
                                    const SurveyedFile* deletes,
                                    const std::string& scratch_dir) {
    std::vector<SurveyedFile> files, changes;
    for (const SurveyedFile& file : inputs_.inserts) {
      std::vector<SurveyedFile>& list = file.source.has_changes ? changes : files;
      list.emplace_back(file).worth_cutting = false;
    }
    while (CountFitting(changes) < changes.size()) {
      SKEP_ASSIGN_OR_RETURN(changes, MergeNeighbours(changes, scratch_dir));
    }
    // The other files follow one another in the order of row ids, so one is open at a time.
    files.insert(files.end(), changes.begin(), changes.end());
    SKEP_ASSIGN_OR_RETURN(const orc::FileSummary summary,
                          Merge(files, deletes, EventKind::kInserts, path));
    MergeTotals totals{.rows_written = summary.rows,
                       .bytes_written = summary.bytes,
                       .files_written = summary.rows > 0 ? 1 : 0};
    for (const SurveyedFile& file : inputs_.inserts) {
      totals += {.rows_read = file.valid.count + file.invalid,
                 .rows_deleted = file.valid.count,
                 .rows_aborted = file.invalid};
    }
    totals.rows_deleted -= summary.rows;
    return totals;
  }

  const RowDigests& written() const { return written_; }

  // Passes over all row ids once for each window of changes.
  absl::StatusOr<RowDigests> Expect() const {
    table::BucketSources sources;
    for (const SurveyedFile& file : inputs_.inserts) sources.inserts.push_back(file.source);
    for (const SurveyedFile& file : inputs_.deletes) sources.deletes.push_back(file.source);
    table::RowVersions versions(
        fs_,
        std::make_shared<const std::vector<table::SourceFile>>(table::ChangeFilesOf(sources)),
        merge_.write_ids,
        memory_,
        poll_);
    RowDigests digests;
    for (orc::AcidKey first = table::DeleteSet::kLowestKey;
         first != table::DeleteSet::kHighestKey;) {
      SKEP_ASSIGN_OR_RETURN(const orc::AcidKey end, versions.LoadWindow(first));
      for (const SurveyedFile& file : inputs_.inserts) {
        if (file.stripes.back().last() < first || file.stripes.front().first() >= end) continue;
        SKEP_RETURN_IF_ERROR(AddCurrent(file.source, first, end, versions, digests));
      }
      first = end;
    }
    return digests;
  }

 private:
  absl::Status AddCurrent(const table::SourceFile& file,
                          const orc::AcidKey& first,
                          const orc::AcidKey& end,
                          table::RowVersions& versions,
                          RowDigests& digests) const {
    const orc::ReadOptions keys_only{.columns = std::vector<std::string>(), .acid_runs = true};
    SKEP_ASSIGN_OR_RETURN(const auto source,
                          table::OpenSource(fs_, file, {.tail = file.tail}, keys_only));
    for (std::vector<table::RowRun> current;;) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, source->Next());
      if (batch == nullptr) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(poll_());
      for (const orc::AcidRun& run : batch->runs) {
        const int64_t begin = run.CountBelow(first);
        current.clear();
        SKEP_RETURN_IF_ERROR(versions.AppendCurrent(
            file, run.Slice(begin, run.CountBelow(end) - begin), begin, &current));
        for (const table::RowRun& rows : current) digests.Add(run.Slice(rows.first, rows.length));
      }
    }
  }

  // How many of the first files may be open at once. Two always may.
  size_t CountFitting(std::span<const SurveyedFile> files) const {
    const size_t most = std::min(files.size(), kMaxOpenChanges);
    int64_t memory = 0;
    for (size_t i = 0; i < most; ++i) {
      memory += MemoryToRead(files[i], merge_);
      if (i >= 2 && memory > memory_) return i;
    }
    return most;
  }

  // Replaces each group of files by one that has the newest event of each row, in the same order.
  absl::StatusOr<std::vector<SurveyedFile>> MergeNeighbours(std::span<const SurveyedFile> files,
                                                            const std::string& scratch_dir) {
    std::vector<SurveyedFile> merged;
    while (files.size() > 1) {
      const std::span<const SurveyedFile> group = files.first(CountFitting(files));
      files = files.subspan(group.size());
      const table::SourceFile& model = group.front().source;
      const table::SourceFile output{
          .path = fs::JoinPath(scratch_dir,
                               fmt::format("changes_{:05}_{}", model.bucket, ++scratch_files_)),
          .dir = model.dir,
          .bucket = model.bucket,
          .first_layout = true};
      SKEP_ASSIGN_OR_RETURN(const orc::FileSummary summary,
                            Merge(group, nullptr, EventKind::kVersions, output.path));
      if (summary.rows == 0) continue;
      SKEP_ASSIGN_OR_RETURN(merged.emplace_back(),
                            SurveyFile(fs_, output, merge_.write_ids, poll_));
      merged.back().source.tail.reset();
    }
    merged.insert(merged.end(), files.begin(), files.end());
    return merged;
  }

  // Writes the newest valid event of each row: as it is, or with kInserts as an insert unless it is
  // a delete. `files` go from old to new. Without events there is no output.
  absl::StatusOr<orc::FileSummary> Merge(std::span<const SurveyedFile> files,
                                         const SurveyedFile* deletes,
                                         EventKind kind,
                                         const std::string& path) {
    Piece piece{.first = table::DeleteSet::kLowestKey, .last = table::DeleteSet::kHighestKey};
    for (const SurveyedFile& file : files)
      piece.rewrites[&file] = {{0, file.valid.count + file.invalid}, file.stripes.front().first()};
    std::optional<EventOutput> output;
    previous_.reset();
    const auto add = [&](const EventRun& run,
                         const std::vector<table::RowRun>& valid) -> absl::Status {
      SKEP_RETURN_IF_ERROR(ChooseNewest(run, valid, kind));
      if (!output && !newest_.empty()) {
        SKEP_ASSIGN_OR_RETURN(auto writer,
                              orc::CreateAcidWriter(fs_, path, merge_.columns, merge_.orc));
        output.emplace(std::move(writer), kind);
      }
      return output ? output->Add(run, newest_) : absl::OkStatus();
    };
    SKEP_RETURN_IF_ERROR(MergePiece(fs_, piece, deletes, merge_, poll_, add).status());
    return output ? output->Close() : orc::FileSummary();
  }

  // Sets `newest_`. Events of one row arrive one after another, the newest first.
  absl::Status ChooseNewest(const EventRun& run,
                            const std::vector<table::RowRun>& valid,
                            EventKind kind) {
    newest_.clear();
    orc::AcidRunSlicer slicer(run.ids);
    for (const table::RowRun& rows : valid) {
      ids_.clear();
      slicer.Slice(rows.first - run.begin, rows.length, &ids_);
      int64_t position = rows.first;
      for (const orc::AcidRun& events : ids_) {
        const int64_t older = previous_ && previous_->LastKey() == events.KeyAt(0) ? 1 : 0;
        if (older > 0 && previous_->operation == table::kInsertOperation)
          return RepeatedId(*run.source, events.KeyAt(0));
        previous_ = events;
        if (kind == EventKind::kVersions || events.operation != table::kDeleteOperation) {
          table::AppendRun(position + older, events.length - older, &newest_);
          if (kind == EventKind::kInserts) written_.Add(events.Slice(older, events.length - older));
        }
        position += events.length;
      }
    }
    return absl::OkStatus();
  }

  static absl::Status RepeatedId(const table::SourceFile& file, const orc::AcidKey& key) {
    return table::CorruptError(file.path,
                               fmt::format("row id ({},{},{}) is inserted again in a later "
                                           "directory; the inputs are unchanged",
                                           key.original_write_id,
                                           key.bucket,
                                           key.row_id));
  }

  fs::FileSystem& fs_;
  const BucketInputs& inputs_;
  const MergeOptions& merge_;
  const int64_t memory_;
  const Action& poll_;
  int scratch_files_ = 0;
  std::optional<orc::AcidRun> previous_;  // the last valid events of this merge
  std::vector<orc::AcidRun> ids_;
  std::vector<table::RowRun> newest_;
  RowDigests written_;
};

absl::Status NotAskedToUpgrade(const CompactionRequest& request) {
  if (!request.recorded.next_write_id.is_none())
    return UpgradeFirst(request.write_ids.table, "compact");
  return MakeError(ErrorReason::kLegacyLayout,
                   Printable(request.directory) +
                       " has updates or deletes in the layout before Hive 3; write an upgraded "
                       "copy with `skepctl compact-dir`",
                   {{"path", request.directory}});
}

// The survey has seen an original's rows with the ids of today's layout, unless it was collected
// together with a file that shows the first one.
void ReadyForUpgrade(SurveyedFile& file) {
  table::UseFirstLayout(file.source);
  for (SurveyedStripe& stripe : file.stripes) {
    stripe.why_rewritten = "its partition is in the layout before Hive 3";
    if (!file.source.synthetic) continue;
    for (StripeSlice& slice : stripe.slices)
      slice.first.bucket = slice.last.bucket = file.source.synthetic->bucket_property;
  }
}

}  // namespace

absl::StatusOr<std::string> WhyUpgrade(fs::FileSystem& fs,
                                       const CompactionRequest& request,
                                       const acid::Selection& selection) {
  if (!AsksForUpgrade(request)) return "";
  SKEP_ASSIGN_OR_RETURN(const auto sources,
                        table::CollectSources(fs, request.directory, selection));
  for (const auto& [bucket, files] : sources) {
    for (const table::SourceFile& file : files.inserts) {
      SKEP_ASSIGN_OR_RETURN(const bool is_old, table::IsFileOfHive2(fs, file));
      if (is_old || file.first_layout) return Printable(file.path) + " is from before Hive 3";
    }
  }
  return "";
}

absl::StatusOr<bool> PrepareUpgrade(const CompactionRequest& request, Inputs& inputs) {
  std::vector<SurveyedFile*> all;
  for (auto& [number, bucket] : inputs.buckets) {
    for (SurveyedFile& file : bucket.inserts) all.push_back(&file);
    for (SurveyedFile& file : bucket.deletes) all.push_back(&file);
  }
  if (std::ranges::none_of(all, [](const SurveyedFile* file) { return file->source.first_layout; }))
    return false;
  if (request.type != CompactionType::kMajor ||
      (request.output_directory.empty() && !AsksForUpgrade(request)))
    return NotAskedToUpgrade(request);
  for (SurveyedFile* file : all) ReadyForUpgrade(*file);
  return true;
}

absl::StatusOr<UpgradedRows> UpgradeRows(fs::FileSystem& fs,
                                         const Inputs& inputs,
                                         const Schedule& schedule,
                                         MergeOptions merge,
                                         const RowOutputOptions& options,
                                         const std::string& scratch_dir) {
  const size_t threads = std::min({schedule.threads, inputs.buckets.size(), kMaxUpgradeThreads});
  merge.kind = EventKind::kVersions;
  merge.orc.threads = static_cast<int>(schedule.threads / threads);
  UpgradedRows result;
  const auto upgrade = [&](const Task& task) -> absl::Status {
    const auto entry = std::next(inputs.buckets.begin(), static_cast<ptrdiff_t>(task.index));
    const int32_t number = entry->first;
    const std::string path = options.PathOf(number);
    BucketUpgrade bucket(
        fs, entry->second, merge, kChangeMemory / static_cast<int64_t>(threads), task.poll);
    std::optional<MergeTotals> totals;
    int64_t bytes = 0;
    for (const Piece& piece : schedule.pieces) {
      if (piece.bucket != number) continue;
      bytes += piece.rewritten_bytes;
      if (!piece.ends_bucket) continue;
      SKEP_ASSIGN_OR_RETURN(totals, bucket.Write(path, options.DeletesOf(number), scratch_dir));
    }
    SKEP_ASSIGN_OR_RETURN(const RowDigests expected, bucket.Expect());
    if (totals)
      SKEP_RETURN_IF_ERROR(VerifyOutput(path, bucket.written().versions, expected.versions));
    return task.deliver([&result, &options, number, totals, bytes, expected] {
      result.expected[number] = expected.rows;
      if (!totals) return absl::OkStatus();
      result.totals += *totals;
      options.on_written({.rewritten = bytes}, totals->rows_read);
      return options.on_bucket_done(number);
    });
  };
  SKEP_RETURN_IF_ERROR((TaskRunner{threads, options.poll}.Run(inputs.buckets.size(), upgrade)));
  return result;
}

}  // namespace skep::compact
