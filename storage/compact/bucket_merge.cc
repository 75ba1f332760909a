#include "storage/compact/bucket_merge.h"

#include <algorithm>
#include <deque>
#include <numeric>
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
          .matching = options.matching,
          .time_defaults = options.time_defaults,
          .batch_rows = std::min(options.batch_rows, kDecodedBatchBytes / row_bytes + 1),
          .after_batch = [&poll](int64_t) { return poll(); }};
}

// Indices of the run whose own write id is valid.
std::vector<int64_t> KeepValid(const EventRun& run, const WriteIdSnapshot& write_ids) {
  std::vector<int64_t> kept(static_cast<size_t>(run.end - run.begin));
  std::iota(kept.begin(), kept.end(), run.begin);
  if (!table::RowsNeedCheck(*run.source, write_ids)) return kept;
  std::erase_if(kept, [&](int64_t i) {
    return !write_ids.IsValid(WriteId(run.events->current_write_id[static_cast<size_t>(i)]));
  });
  return kept;
}

// Sort-merge of rows and delete events: both ascend.
absl::Status DropDeleted(const EventRun& run, KeyCursor& deletes, std::vector<int64_t>* kept) {
  auto live = kept->begin();
  auto next = kept->begin();
  const auto key_at = [&](int64_t i) { return run.KeyAt(i); };
  while (next != kept->end()) {
    SKEP_RETURN_IF_ERROR(deletes.SeekValid(run.KeyAt(*next)));
    if (deletes.done()) break;
    const auto hit = std::ranges::lower_bound(next, kept->end(), deletes.run().first, {}, key_at);
    live = live == next ? hit : std::copy(next, hit, live);
    next = hit;
    while (next != kept->end() && run.KeyAt(*next) <= deletes.run().last()) ++next;
  }
  kept->erase(live, next);
  return absl::OkStatus();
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
  constexpr int64_t kEventBytes = 32;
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
    SKEP_RETURN_IF_ERROR(output.Add(*run, KeepValid(*run, options.write_ids)));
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
    row_bytes = std::max(row_bytes, file->row_bytes);
  }
  EventMerge rows(
      fs, std::move(inputs), EventOptions(EventKind::kInserts, row_bytes, options, poll));
  std::optional<KeyCursor> victims;
  if (const std::optional<orc::RowRange> range = DeletesWithin(piece, deletes)) {
    SKEP_ASSIGN_OR_RETURN(victims,
                          KeyCursor::Open(fs, deletes->source, options.write_ids, poll, range));
  }
  MergeTotals totals;
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<EventRun> run, rows.Next());
    if (!run) return totals;
    std::vector<int64_t> kept = KeepValid(*run, options.write_ids);
    const int64_t valid = std::ssize(kept);
    if (victims) SKEP_RETURN_IF_ERROR(DropDeleted(*run, *victims, &kept));
    totals += {.rows_read = run->end - run->begin,
               .rows_deleted = valid - std::ssize(kept),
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
