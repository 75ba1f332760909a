#include "storage/compact/bucket_merge.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/compact/event_output.h"

namespace skep::compact {

namespace {

constexpr int64_t kDecodedBatchBytes = 1 << 20;
constexpr uint64_t kMaxDeleteStripeBytes = 8 << 20;

EventMerge::Options EventOptions(EventKind kind,
                                 int64_t row_bytes,
                                 const MergeOptions& options,
                                 const Action& poll) {
  return {.kind = kind,
          .columns = options.columns,
          .wanted = options.wanted,
          .matching = options.matching,
          .time_defaults = options.time_defaults,
          .batch_rows = std::min(options.batch_rows, kDecodedBatchBytes / row_bytes + 1),
          .after_batch = [&poll](int64_t) { return poll(); }};
}

// Sort-merge of rows and delete events: both ascend. The rows lie at `position` of their batch.
absl::Status AppendUndeleted(const orc::AcidRun& ids,
                             int64_t position,
                             KeyCursor& deletes,
                             std::vector<table::RowRun>* kept) {
  for (int64_t row = 0; row < ids.length;) {
    SKEP_RETURN_IF_ERROR(deletes.SeekValid(ids.KeyAt(row)));
    const int64_t hit =
        deletes.done() ? ids.length : std::max(row, ids.CountBelow(deletes.run().first));
    table::AppendRun(position + row, hit - row, kept);
    row = hit;
    while (row < ids.length && ids.KeyAt(row) <= deletes.run().last()) ++row;
  }
  return absl::OkStatus();
}

// Appends the events whose own write id is valid and that `deletes`, which may be null, does not
// name. Returns the number of valid ones.
absl::StatusOr<int64_t> KeepLive(const EventRun& run,
                                 const WriteIdSnapshot& write_ids,
                                 KeyCursor* deletes,
                                 std::vector<table::RowRun>* kept) {
  const bool check = table::RowsNeedCheck(*run.source, write_ids);
  int64_t valid = 0;
  int64_t next = run.begin;
  for (const orc::AcidRun& ids : run.ids) {
    const int64_t position = std::exchange(next, next + ids.length);
    if (check && !write_ids.IsValid(WriteId(ids.current_write_id))) continue;
    valid += ids.length;
    if (deletes == nullptr) {
      table::AppendRun(position, ids.length, kept);
    } else {
      SKEP_RETURN_IF_ERROR(AppendUndeleted(ids, position, *deletes, kept));
    }
  }
  return valid;
}

// The part of a delete file that may name rows of the piece.
std::optional<orc::RowRange> DeletesWithin(const Piece& piece, const SurveyedFile* deletes) {
  std::optional<orc::RowRange> rows;
  if (deletes == nullptr || piece.rewrites.empty()) return rows;
  for (const SurveyedStripe& stripe : deletes->stripes) {
    if (stripe.last() < piece.first || piece.last < stripe.first()) continue;
    for (const StripeSlice& slice : stripe.slices) {
      if (slice.last < piece.first || piece.last < slice.first) continue;
      rows = orc::RowRange{rows.value_or(slice.rows).begin, slice.rows.end};
    }
  }
  return rows;
}

absl::StatusOr<table::SourceFile> MergeDeleteGroup(fs::FileSystem& fs,
                                                   std::vector<table::SourceFile> group,
                                                   const std::string& path,
                                                   const MergeOptions& options,
                                                   const Action& poll) {
  constexpr int64_t kEventBytes = sizeof(orc::AcidRun);
  // It holds valid events only, so it does not matter whose write id range it is given.
  const table::SourceFile merged{.path = path, .dir = group[0].dir, .bucket = group[0].bucket};
  orc::WriterOptions format = options.orc;
  format.stripe_size = std::min(format.stripe_size, kMaxDeleteStripeBytes);
  SKEP_ASSIGN_OR_RETURN(auto writer, orc::CreateAcidWriter(fs, path, options.columns, format));
  EventOutput output(std::move(writer), EventKind::kDeletes);
  const int64_t row_bytes = kEventBytes * std::ssize(group);
  EventMerge events(
      fs, std::move(group), EventOptions(EventKind::kDeletes, row_bytes, options, poll));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<EventRun> run, events.Next());
    if (!run) break;
    std::vector<table::RowRun> kept;
    SKEP_RETURN_IF_ERROR(KeepLive(*run, options.write_ids, nullptr, &kept).status());
    SKEP_RETURN_IF_ERROR(output.Add(*run, kept));
  }
  SKEP_RETURN_IF_ERROR(output.Close().status());
  return merged;
}

}  // namespace

MergeTotals& MergeTotals::operator+=(const MergeTotals& other) {
  rows_read += other.rows_read;
  rows_deleted += other.rows_deleted;
  rows_aborted += other.rows_aborted;
  rows_written += other.rows_written;
  deletes_read += other.deletes_read;
  deletes_aborted += other.deletes_aborted;
  deletes_written += other.deletes_written;
  bytes_written += other.bytes_written;
  files_written += other.files_written;
  return *this;
}

absl::StatusOr<MergeTotals> MergePiece(fs::FileSystem& fs,
                                       const Piece& piece,
                                       const SurveyedFile* deletes,
                                       const MergeOptions& options,
                                       const Action& poll,
                                       const RowSink& sink) {
  std::vector<EventMerge::Input> inputs;
  int64_t row_bytes = 1;
  for (const auto& [file, part] : piece.rewrites) {
    inputs.push_back({file->source, part.rows, part.first});
    if (file->worth_cutting) inputs.back().stored_as = options.orc.compression;
    row_bytes = std::max(row_bytes, file->row_bytes);
  }
  EventMerge rows(
      fs, std::move(inputs), EventOptions(options.kind, row_bytes, options, poll));
  std::optional<KeyCursor> victims;
  if (const std::optional<orc::RowRange> range = DeletesWithin(piece, deletes)) {
    SKEP_ASSIGN_OR_RETURN(victims,
                          KeyCursor::Open(fs, deletes->source, options.write_ids, poll, range));
  }
  MergeTotals totals;
  for (std::vector<table::RowRun> kept;; kept.clear()) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<EventRun> run, rows.Next());
    if (!run) return totals;
    SKEP_ASSIGN_OR_RETURN(const int64_t valid,
                          KeepLive(*run, options.write_ids, victims ? &*victims : nullptr, &kept));
    totals += {.rows_read = run->end - run->begin,
               .rows_deleted = valid - table::CountRows(kept),
               .rows_aborted = run->end - run->begin - valid};
    SKEP_RETURN_IF_ERROR(sink(*run, kept));
  }
}

absl::StatusOr<table::SourceFile> MergeDeletes(fs::FileSystem& fs,
                                               const std::vector<SurveyedFile>& files,
                                               const std::string& path,
                                               const std::string& scratch_dir,
                                               const MergeOptions& options,
                                               const Action& poll) {
  const auto limit = static_cast<ptrdiff_t>(std::max<size_t>(2, options.max_open_deletes));
  std::deque<table::SourceFile> queue;
  for (const SurveyedFile& file : files) queue.push_back(file.source);
  while (std::ssize(queue) > limit) {
    const std::string scratch =
        fs::JoinPath(scratch_dir, fmt::format("deletes_{:05}_{}", queue[0].bucket, queue.size()));
    const auto end = queue.begin() + std::min(limit, std::ssize(queue) - limit + 1);
    SKEP_ASSIGN_OR_RETURN(table::SourceFile merged,
                          MergeDeleteGroup(fs, {queue.begin(), end}, scratch, options, poll));
    queue.erase(queue.begin(), end);
    queue.push_back(std::move(merged));
  }
  return MergeDeleteGroup(fs, {queue.begin(), queue.end()}, path, options, poll);
}

}  // namespace skep::compact
