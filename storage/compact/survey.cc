#include "storage/compact/survey.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"

namespace skep::compact {
namespace {

constexpr int64_t kSliceBytes = 1 << 20;
constexpr int64_t kMaxSliceRows = 100'000;
// Each piece reads the slices of deletes around it, and sparse deletes span many pieces.
constexpr int64_t kDeleteSliceRows = 5000;

int64_t RowsPerSlice(const SurveyedStripe& stripe, const orc::Tail& tail) {
  const int64_t group = std::max<int64_t>(1, tail.row_index_stride.value_or(0));
  const int64_t rows = std::min(kMaxSliceRows, stripe.rows / (stripe.bytes / kSliceBytes + 1));
  return (rows / group + 1) * group;
}

int64_t EstimateRowBytes(const orc::Tail& tail) {
  constexpr uint64_t kValueBytes = 8;
  constexpr uint64_t kMaxRowBytes = 1 << 30;
  uint64_t bytes = 0;
  for (const orc::ColumnStatistics& column : tail.file_statistics) {
    bytes += column.values.value_or(0) * kValueBytes + column.string_length_sum.value_or(0);
  }
  const uint64_t per_row = std::max(bytes, 3 * tail.file_length) / std::max<uint64_t>(1, tail.rows);
  return static_cast<int64_t>(
      std::min(kMaxRowBytes, std::max<uint64_t>(per_row, (tail.types.size() + 1) * kValueBytes)));
}

// `row` is the run's position in the file.
void AddToSlices(const KeyRun& run,
                 int64_t row,
                 int64_t slice_rows,
                 std::vector<StripeSlice>* slices) {
  for (int64_t done = 0; done < run.length;) {
    if (slices->empty() || slices->back().rows.begin + slice_rows == row + done) {
      slices->push_back({.rows = {row + done, row + done}, .first = run.KeyAt(done)});
    }
    StripeSlice& slice = slices->back();
    done = std::min(run.length, slice.rows.begin + slice_rows - row);
    slice.rows.end = row + done;
    slice.last = run.KeyAt(done - 1);
  }
}

void ShareBytesAmongSlices(SurveyedStripe* stripe) {
  int64_t left = stripe->bytes;
  const double per_row = static_cast<double>(stripe->bytes) / static_cast<double>(stripe->rows);
  for (StripeSlice& slice : stripe->slices) {
    slice.bytes =
        static_cast<int64_t>(per_row * static_cast<double>(slice.rows.end - slice.rows.begin));
    left -= slice.bytes;
  }
  stripe->slices.back().bytes += left;
}

// Surveys the last of `file->stripes`, which begins at the cursor, in row `row` of the file.
absl::Status SurveyStripe(KeyCursor& cursor, int64_t row, SurveyedFile* file) {
  const table::SourceFile& source = file->source;
  SurveyedStripe& stripe = file->stripes.back();
  const bool deletes = source.dir && source.dir->kind == acid::DirKind::kDeleteDelta;
  const int64_t slice_rows = deletes ? kDeleteSliceRows : RowsPerSlice(stripe, *source.tail);
  for (const int64_t end = row + stripe.rows; row < end;) {
    if (cursor.done()) return table::CorruptError(source.path, "changed while it was being read");
    KeyRun run = cursor.run();
    if (!deletes && run.current_write_id != run.first.original_write_id) {
      run.current_write_id = run.first.original_write_id;
      stripe.why_rewritten = "it has rows whose current write id is not their own";
    }
    if (cursor.valid()) {
      file->valid += KeyDigest::Of(run);
    } else {
      file->invalid += run.length;
      stripe.why_rewritten = "it has rows of aborted writes";
    }
    AddToSlices(run, row, slice_rows, &stripe.slices);
    row += run.length;
    SKEP_RETURN_IF_ERROR(cursor.Next());
  }
  if (deletes) stripe.why_rewritten = "delete events are merged";
  if (orc::AcidStatsOf(*source.tail).value_or(orc::AcidStats()).updates > 0)
    stripe.why_rewritten = "it has Hive 2's update events";
  if (source.synthetic) stripe.why_rewritten = "its rows carry no row ids yet";
  ShareBytesAmongSlices(&stripe);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SurveyedFile> SurveyFile(fs::FileSystem& fs,
                                        table::SourceFile source,
                                        const WriteIdSnapshot& write_ids,
                                        const Action& poll) {
  SKEP_RETURN_IF_ERROR(LoadTail(fs, &source));
  SurveyedFile file{.source = std::move(source)};
  const orc::Tail& tail = *file.source.tail;
  file.row_bytes = EstimateRowBytes(tail);
  SKEP_ASSIGN_OR_RETURN(KeyCursor cursor, KeyCursor::Open(fs, file.source, write_ids, poll));
  int64_t row = 0;
  for (size_t i = 0; i < tail.stripes.size(); ++i) {
    if (tail.stripes[i].rows == 0) continue;
    file.stripes.push_back({.index = i,
                            .rows = static_cast<int64_t>(tail.stripes[i].rows),
                            .bytes = static_cast<int64_t>(tail.stripes[i].length()),
                            .undecoded = !tail.checksum || tail.stripes[i].undecoded});
    SKEP_RETURN_IF_ERROR(SurveyStripe(cursor, row, &file));
    row += file.stripes.back().rows;
  }
  return file;
}

absl::Status LoadTail(fs::FileSystem& fs, table::SourceFile* file) {
  if (file->tail != nullptr) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(file->tail, table::ReadFileTail(fs, file->path, file->logical_length));
  if (file->tail != nullptr) return absl::OkStatus();
  return table::CorruptError(file->path, "was emptied while it was being read");
}

absl::StatusOr<std::unique_ptr<orc::Reader>> OpenStripes(fs::FileSystem& fs,
                                                         const table::SourceFile& file,
                                                         const orc::TimeDefaults& defaults) {
  auto opened = fs.OpenForRead(file.path);
  SKEP_RETURN_IF_ERROR(table::GoneIfNotFound(opened.status(), file.path));
  return OpenStripes(*std::move(opened), file, defaults);
}

absl::StatusOr<std::unique_ptr<orc::Reader>> OpenStripes(
    std::unique_ptr<fs::RandomAccessFile> opened,
    const table::SourceFile& file,
    const orc::TimeDefaults& defaults) {
  return orc::OpenReader(
      std::move(opened),
      {.logical_length = file.logical_length, .time_defaults = defaults, .tail = file.tail});
}

}  // namespace skep::compact
