#include "storage/compact/row_output.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>

#include "storage/base/status_macros.h"
#include "storage/compact/event_output.h"
#include "storage/compact/stripe_sources.h"
#include "storage/table/rows/row_sorter.h"
#include "storage/table/rows/z_order.h"

namespace skep::compact {
namespace {

Action InSequence(std::vector<Action> actions) {
  return [actions = std::move(actions)] {
    for (const Action& action : actions) SKEP_RETURN_IF_ERROR(action());
    return absl::OkStatus();
  };
}

// The output files, of which one is open at a time. Confined to the calling thread.
class BucketFiles {
 public:
  BucketFiles(fs::FileSystem& fs,
              const std::vector<Piece>& pieces,
              const MergeOptions& merge,
              const RowOutputOptions& options)
      : fs_(fs), merge_(merge), options_(options), sources_(fs, merge, pieces) {}

  // For each piece, in their order.
  absl::Status Copy(const Piece& piece) {
    SKEP_RETURN_IF_ERROR(SwitchTo(piece.bucket));
    for (const auto& [file, stripe] : piece.copies) {
      SKEP_RETURN_IF_ERROR(options_.poll());
      SKEP_ASSIGN_OR_RETURN(orc::Reader* const source, sources_.Next());
      SKEP_RETURN_IF_ERROR(writer_->CopyStripe(*source, stripe->index));
      writer_->SetUndecoded(stripe->undecoded);
      totals_.rows_read += stripe->rows;
      options_.on_written({.copied = stripe->bytes}, stripe->rows);
    }
    return absl::OkStatus();
  }

  absl::Status Append(int32_t bucket, const orc::EncodedStripe& stripe) {
    SKEP_RETURN_IF_ERROR(SwitchTo(bucket));
    return writer_->AppendStripe(stripe);
  }

  absl::Status EndPiece(const Piece& piece, const MergeTotals& merged) {
    totals_ += merged;
    options_.on_written({.rewritten = piece.rewritten_bytes}, merged.rows_read);
    if (!piece.ends_bucket) return absl::OkStatus();
    if (options_.rebalancing.buckets == 0) SKEP_RETURN_IF_ERROR(Close());
    return options_.on_bucket_done(piece.bucket);
  }

  absl::Status Close() {
    if (writer_ == nullptr) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const orc::FileSummary summary, writer_->Close());
    writer_.reset();
    totals_ += {.rows_written = summary.rows, .bytes_written = summary.bytes, .files_written = 1};
    return absl::OkStatus();
  }

  const MergeTotals& totals() const { return totals_; }

 private:
  absl::Status SwitchTo(int32_t bucket) {
    if (writer_ != nullptr && bucket == bucket_) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(Close());
    bucket_ = bucket;
    SKEP_ASSIGN_OR_RETURN(
        writer_, orc::CreateAcidWriter(fs_, options_.PathOf(bucket), merge_.columns, merge_.orc));
    return absl::OkStatus();
  }

  fs::FileSystem& fs_;
  const MergeOptions& merge_;
  const RowOutputOptions& options_;
  StripeSources sources_;
  std::unique_ptr<orc::AcidWriter> writer_;
  int32_t bucket_ = 0;
  MergeTotals totals_;
};

// Encodes the rows of one piece and delivers its stripes. Confined to the task's thread.
class PieceEncoder {
 public:
  PieceEncoder(const MergeOptions& merge,
               const RowOutputOptions& options,
               const Task& task,
               BucketFiles* files)
      : merge_(merge), options_(options), task_(task), files_(files) {}

  absl::Status Add(int32_t bucket, const EventRun& run, const std::vector<table::RowRun>& kept) {
    if (!output_) Open(bucket, std::nullopt);
    return output_->Add(run, kept);
  }

  // The kept rows are numbered from `row`, of `total` rows in all pieces.
  absl::Status AddRenumbered(int64_t row,
                             int64_t total,
                             const EventRun& run,
                             const std::vector<table::RowRun>& kept) {
    if (row + table::CountRows(kept) > total) return InputChanged(run.source->path);
    table::RowRunCursor rest(kept);
    while (rest.remaining() > 0) {
      const KeyRun ids = options_.rebalancing.RowsOf(bucket_, total);
      const int64_t count = std::min(rest.remaining(), ids.first.row_id + ids.length - row);
      if (count <= 0) {
        if (output_) SKEP_RETURN_IF_ERROR(output_->Close().status());
        output_.reset();
        ++bucket_;
        continue;
      }
      if (!output_) Open(bucket_, ids.KeyAt(row - ids.first.row_id));
      SKEP_RETURN_IF_ERROR(output_->Add(run, rest.Take(count)));
      row += count;
    }
    return absl::OkStatus();
  }

  // The last stripe and `then` are one delivery, so that the task can end without waiting.
  absl::Status Finish(Action then) {
    finishing_ = true;
    if (output_) SKEP_RETURN_IF_ERROR(output_->Close().status());
    last_actions_.push_back(std::move(then));
    return task_.deliver(InSequence(std::move(last_actions_)));
  }

 private:
  void Open(int32_t bucket, std::optional<orc::AcidKey> renumber_from) {
    const auto sink = [this, bucket](std::shared_ptr<const orc::EncodedStripe> stripe) {
      Action append = [files = files_, bucket, stripe = std::move(stripe)] {
        return files->Append(bucket, *stripe);
      };
      if (!finishing_) return task_.deliver(std::move(append));
      last_actions_.push_back(std::move(append));
      return absl::OkStatus();
    };
    output_.emplace(
        orc::CreateStripeEncoder(options_.PathOf(bucket), merge_.columns, merge_.orc, sink),
        EventKind::kInserts,
        renumber_from);
  }

  const MergeOptions& merge_;
  const RowOutputOptions& options_;
  const Task& task_;
  BucketFiles* const files_;
  std::optional<EventOutput> output_;
  int32_t bucket_ = 0;  // that a rebalance is filling
  bool finishing_ = false;
  std::vector<Action> last_actions_;
};

// How many live rows come before each piece and, as the last entry, how many there are.
absl::StatusOr<std::vector<int64_t>> CountLiveRows(fs::FileSystem& fs,
                                                   const std::vector<Piece>& pieces,
                                                   MergeOptions merge,
                                                   const RowOutputOptions& options,
                                                   const TaskRunner& runner) {
  merge.columns.clear();
  std::vector<int64_t> counts(pieces.size() + 1);
  SKEP_RETURN_IF_ERROR(runner.Run(pieces.size(), [&](const Task& task) {
    const Piece& piece = pieces[task.index];
    const auto count = [&](const EventRun&, const std::vector<table::RowRun>& kept) {
      counts[task.index + 1] += table::CountRows(kept);
      return absl::OkStatus();
    };
    return MergePiece(fs, piece, options.DeletesOf(piece.bucket), merge, task.poll, count).status();
  }));
  std::partial_sum(counts.begin(), counts.end(), counts.begin());
  return counts;
}

absl::Status DrawSample(fs::FileSystem& fs,
                        const std::vector<Piece>& pieces,
                        MergeOptions merge,
                        const RowOutputOptions& options,
                        const TaskRunner& runner,
                        table::ZOrder& curve) {
  const auto is_key = [&](const Column& column) {
    return std::ranges::count(options.rebalancing.order.columns, column, &SortColumn::column) > 0;
  };
  std::ranges::copy_if(merge.columns, std::back_inserter(merge.wanted), is_key);
  int64_t rows = 0;
  for (const Piece& piece : pieces) {
    for (const auto& [file, part] : piece.rewrites) rows += part.rows.end - part.rows.begin;
  }
  SKEP_RETURN_IF_ERROR(runner.Run(pieces.size(), [&](const Task& task) {
    // At a fixed distance, the values of a periodic column might all be equal.
    std::mt19937 random(task.index);
    std::uniform_int_distribution<int64_t> gap(0, 2 * (rows / table::ZOrder::kSampleRows));
    int64_t skip = gap(random);
    const auto draw = [&](const EventRun& run,
                          const std::vector<table::RowRun>& kept) -> absl::Status {
      std::vector<int64_t> drawn;
      for (const auto& [first, length] : kept) {
        for (; skip < length; skip += 1 + gap(random)) drawn.push_back(first + skip);
        skip -= length;
      }
      SKEP_ASSIGN_OR_RETURN(const format::BatchPtr sample, table::TakeRows(run.rows, drawn));
      curve.AddSample(*sample);
      return absl::OkStatus();
    };
    const Piece& piece = pieces[task.index];
    return MergePiece(fs, piece, options.DeletesOf(piece.bucket), merge, task.poll, draw).status();
  }));
  curve.FinishSample();
  return absl::OkStatus();
}

// Delivers a task's actions in large groups. A sorter works in bursts, during which the thread on
// its other side can thus go on.
class GroupedDelivery {
 public:
  explicit GroupedDelivery(const Task& task) : task_(task) {}

  // `action` holds on to `rows`.
  absl::Status Add(const arrow::RecordBatch& rows, Action action) {
    constexpr int64_t kGroupBytes = 6 << 20;
    actions_.push_back(std::move(action));
    bytes_ += arrow::util::TotalBufferSize(rows) + 8 * rows.num_rows();
    return bytes_ < kGroupBytes ? absl::OkStatus() : Flush();
  }

  absl::Status Flush() {
    bytes_ = 0;
    return task_.deliver(InSequence(std::exchange(actions_, {})));
  }

 private:
  const Task& task_;
  std::vector<Action> actions_;
  int64_t bytes_ = 0;
};

// Drains the `total` rows of `sorter` on another thread, to whose poll it sets `poll`.
absl::Status EncodeSorted(table::RowSorter& sorter,
                          int64_t total,
                          const TaskRunner& runner,
                          Action& poll,
                          const MergeOptions& merge,
                          const RowOutputOptions& options,
                          BucketFiles* files) {
  const Task own{.poll = options.poll, .deliver = [](const Action& action) { return action(); }};
  PieceEncoder encoder(merge, options, own, files);
  const table::SourceFile source{.path = options.rebalancing.scratch_dir};
  int64_t written = 0;
  const auto encode = [&](const format::BatchPtr& rows) {
    const orc::AcidRun ids{.length = rows->num_rows()};
    return encoder.AddRenumbered(std::exchange(written, written + ids.length),
                                 total,
                                 {&source, {&ids, 1}, rows, 0, ids.length},
                                 {{0, ids.length}});
  };
  return runner.Run(2, [&](const Task& task) -> absl::Status {
    if (task.index == 1)
      return task.deliver([&] { return encoder.Finish([files] { return files->Close(); }); });
    poll = task.poll;
    GroupedDelivery delivery(task);
    SKEP_RETURN_IF_ERROR(sorter.DrainBatches([&](const format::BatchPtr& rows) {
      return delivery.Add(*rows, [&encode, rows] { return encode(rows); });
    }));
    return delivery.Flush();
  });
}

// A rebalance with an order. Every row passes through one sorter: another thread decodes while it
// is filled, and encodes while it is drained.
absl::Status WriteSorted(fs::FileSystem& fs,
                         const Schedule& schedule,
                         const MergeOptions& merge,
                         const RowOutputOptions& options,
                         BucketFiles* files) {
  constexpr int64_t kSortMemory = 96 << 20;
  const std::vector<Piece>& pieces = schedule.pieces;
  const TaskRunner runner{std::min<size_t>(schedule.threads, 2), options.poll};
  const RowOrder& order = options.rebalancing.order;
  std::optional<table::ZOrder> curve;
  if (order.interleaved)
    SKEP_RETURN_IF_ERROR(
        DrawSample(fs, pieces, merge, options, runner, curve.emplace(order.columns)));
  Action poll = options.poll;  // that of the thread which uses the sorter
  table::RowSorter sorter(fs,
                          {.columns = merge.columns,
                           .keys = curve ? table::RowKeys() : table::RowKeys(order.columns),
                           .memory = kSortMemory,
                           .directory = [&] { return options.rebalancing.scratch_dir; },
                           .poll = [&] { return poll(); }});
  int64_t total = 0;
  SKEP_RETURN_IF_ERROR(runner.Run(pieces.size(), [&](const Task& task) -> absl::Status {
    GroupedDelivery delivery(task);
    const auto add = [&](const EventRun& run,
                         const std::vector<table::RowRun>& kept) -> absl::Status {
      SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows, table::TakeRuns(run.rows, kept));
      auto groups = curve ? curve->PositionsOf(*rows) : std::vector<int64_t>(rows->num_rows());
      return delivery.Add(*rows, [&sorter, &total, rows, groups = std::move(groups)] {
        total += rows->num_rows();
        return sorter.Add(rows, groups);
      });
    };
    const Piece& piece = pieces[task.index];
    SKEP_ASSIGN_OR_RETURN(
        const MergeTotals merged,
        MergePiece(fs, piece, options.DeletesOf(piece.bucket), merge, task.poll, add));
    SKEP_RETURN_IF_ERROR(delivery.Flush());
    return task.deliver([files, &piece, merged] { return files->EndPiece(piece, merged); });
  }));
  return EncodeSorted(sorter, total, runner, poll, merge, options, files);
}

}  // namespace

KeyRun Rebalancing::RowsOf(int32_t bucket, int64_t rows) const {
  const auto start = [&](int64_t b) { return rows / buckets * b + std::min(b, rows % buckets); };
  return {.first = {write_id, acid::EncodeBucket(bucket, 0), start(bucket)},
          .length = start(bucket + 1) - start(bucket),
          .current_write_id = write_id};
}

std::string RowOutputOptions::PathOf(int32_t bucket) const {
  return fs::JoinPath(directory, acid::BucketFileName(bucket));
}

const SurveyedFile* RowOutputOptions::DeletesOf(int32_t bucket) const {
  const auto found = deletes.find(bucket);
  return found == deletes.end() ? nullptr : &found->second;
}

absl::StatusOr<MergeTotals> WriteRows(fs::FileSystem& fs,
                                      const Schedule& schedule,
                                      const MergeOptions& merge,
                                      const RowOutputOptions& options) {
  BucketFiles files(fs, schedule.pieces, merge, options);
  if (!options.rebalancing.order.columns.empty()) {
    SKEP_RETURN_IF_ERROR(WriteSorted(fs, schedule, merge, options, &files));
    return files.totals();
  }
  const TaskRunner runner{schedule.threads, options.poll};
  std::vector<int64_t> starts;
  if (options.rebalancing.buckets > 0) {
    SKEP_ASSIGN_OR_RETURN(starts, CountLiveRows(fs, schedule.pieces, merge, options, runner));
  }
  const auto write_piece = [&](const Task& task) -> absl::Status {
    const Piece& piece = schedule.pieces[task.index];
    if (!piece.copies.empty()) {
      SKEP_RETURN_IF_ERROR(task.deliver([&files, &piece] { return files.Copy(piece); }));
    }
    PieceEncoder encoder(merge, options, task, &files);
    int64_t added = 0;
    const auto add = [&](const EventRun& run, const std::vector<table::RowRun>& kept) {
      if (starts.empty()) return encoder.Add(piece.bucket, run, kept);
      const int64_t row = starts[task.index] + std::exchange(added, added + table::CountRows(kept));
      return encoder.AddRenumbered(row, starts.back(), run, kept);
    };
    SKEP_ASSIGN_OR_RETURN(
        const MergeTotals merged,
        MergePiece(fs, piece, options.DeletesOf(piece.bucket), merge, task.poll, add));
    return encoder.Finish([&files, &piece, merged] { return files.EndPiece(piece, merged); });
  };
  SKEP_RETURN_IF_ERROR(runner.Run(schedule.pieces.size(), write_piece));
  SKEP_RETURN_IF_ERROR(files.Close());
  return files.totals();
}

}  // namespace skep::compact
