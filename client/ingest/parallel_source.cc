#include "client/ingest/parallel_source.h"

#include <algorithm>
#include <deque>
#include <utility>

#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>

#include "storage/base/status_macros.h"
#include "storage/base/task_runner.h"

namespace skep::ingest {
namespace {

// Each column of a batch has a fixed cost, so a wide table needs larger parts.
constexpr size_t kPartBytesPerColumn = 2 << 10;
constexpr size_t kMinPartBytes = 256 << 10;
constexpr size_t kMaxPartBytes = 2 << 20;
// Sparse rows take far more than their text, and are left to be parsed one batch at a time.
constexpr int64_t kMaxParsedPartBytes = 16 << 20;
constexpr size_t kPartsAtOnce = 16;
constexpr int kMaxSerialBatches = 64;

struct ParsedBatch {
  format::BatchPtr rows;
  RowPlaces places;
  std::vector<int> given;
};

struct TextPart {
  std::string_view text;
  std::vector<ParsedBatch> batches = {};
  SourceOptions options = {};
  std::unique_ptr<TextSource> fork = nullptr;
  bool warned = false;
  bool parsed = false;
};

// Leaves out the last lines, which are too few for a part and may hold totals.
std::vector<TextPart> CutAtLineBreaks(std::string_view text, size_t part_bytes) {
  std::vector<TextPart> parts;
  while (parts.size() < kPartsAtOnce) {
    const size_t end = text.substr(0, 2 * part_bytes).find('\n', part_bytes);
    if (text.find_first_not_of("\r\n", end) == std::string_view::npos) break;
    parts.push_back({text.substr(0, end + 1)});
    text.remove_prefix(end + 1);
  }
  return parts;
}

class ParallelSource final : public RowSource {
 public:
  ParallelSource(std::unique_ptr<TextSource> source, const SourceOptions& options)
      : source_(std::move(source)), options_(options) {}

  absl::Status Survey(FieldEvidence& table) override {
    absl::Status status = source_->Survey(table);
    while (status.ok()) {
      const absl::StatusOr<format::BatchPtr> batch = Next(batch_rows_);
      status = batch.status();
      if (status.ok() && *batch == nullptr) break;
    }
    table = source_->survey().value_or(table);
    return status;
  }
  absl::Status Start(const Target& target) override {
    part_bytes_ =
        std::clamp(target.columns.size() * kPartBytesPerColumn, kMinPartBytes, kMaxPartBytes);
    int64_t fields = 1;
    for (const Column& column : target.columns) fields += CountFields(column.type);
    batch_rows_ = std::min(kMaxBatchFields / fields + 1, format::kReadBatchRows);
    return source_->Start(target);
  }
  bool HasColumn(int column) const override { return source_->HasColumn(column); }
  int64_t bytes_read() const override { return source_->bytes_read(); }
  RowPlaces Places() const override { return last_.rows ? last_.places : source_->Places(); }
  std::vector<int> GivenColumns() const override {
    return last_.rows ? last_.given : source_->GivenColumns();
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    if (ready_.empty() && source_->lines() >= serial_until_) ParseAhead();
    if (ready_.empty()) {
      last_ = {};
      if (part_bytes_ > kMinPartBytes && source_->input().text().size() < kMinPartBytes)
        source_->input().FillAhead(part_bytes_);
      return source_->Next(std::min(max_rows, batch_rows_));
    }
    const ParsedBatch& next = ready_.front();
    const int64_t count = std::min(max_rows, next.rows->num_rows() - taken_);
    const auto lines = next.places.numbers.begin() + taken_;
    last_ = {
        next.rows->Slice(taken_, count), {next.places.prefix, {lines, lines + count}}, next.given};
    taken_ += count;
    if (taken_ == next.rows->num_rows()) {
      ready_.pop_front();
      taken_ = 0;
    }
    return last_.rows;
  }

 private:
  // Runs on any thread.
  absl::Status Parse(TextPart& part) const {
    part.options = options_;
    part.options.warn = Warnings([&part](const std::string&) { part.warned = true; });
    const auto& fork = part.fork =
        source_->Fork(TextInput::Stalled(source_->input().name(), part.text), part.options);
    for (int64_t bytes = 0; bytes < kMaxParsedPartBytes && source_->AgreesWith(*fork);) {
      SKEP_ASSIGN_OR_RETURN(format::BatchPtr rows, fork->Next(batch_rows_));
      if (rows == nullptr || rows->num_rows() == 0) break;
      bytes += arrow::util::TotalBufferSize(*rows);
      part.batches.push_back({std::move(rows), fork->Places(), fork->GivenColumns()});
    }
    part.parsed = !part.warned && fork->input().text().empty() && source_->AgreesWith(*fork) &&
                  source_->survey() == fork->survey();
    return part.parsed ? absl::OkStatus() : absl::CancelledError();
  }

  void ParseAhead() {
    source_->input().FillAhead((kPartsAtOnce + 1) * part_bytes_);
    std::vector<TextPart> parts = CutAtLineBreaks(source_->RowText(), part_bytes_);
    const TaskRunner runner{AvailableCores(), absl::OkStatus};
    bool all_parsed =
        runner.Run(parts.size(), [&](const auto& task) { return Parse(parts[task.index]); }).ok();
    for (TextPart& part : parts) {
      const int64_t lines_before = source_->lines();
      if (!part.parsed || !source_->Absorb(*part.fork, part.text.size())) {
        all_parsed = false;
        break;
      }
      for (ParsedBatch& batch : part.batches) {
        for (int64_t& line : batch.places.numbers) line += lines_before;
        ready_.push_back(std::move(batch));
      }
    }
    serial_batches_ = all_parsed ? 0 : std::min(2 * serial_batches_ + 1, kMaxSerialBatches);
    serial_until_ = source_->lines() + serial_batches_ * format::kReadBatchRows;
  }

  const std::unique_ptr<TextSource> source_;
  const SourceOptions& options_;
  size_t part_bytes_ = kMinPartBytes;
  int64_t batch_rows_ = format::kReadBatchRows;
  std::deque<ParsedBatch> ready_;
  int64_t taken_ = 0;  // rows of the first of those
  ParsedBatch last_;   // without rows if `source_` parsed it
  int serial_batches_ = 0;
  int64_t serial_until_ = 1000;  // a line; the first ones settle most conventions
};

}  // namespace

std::unique_ptr<RowSource> ParseInParallel(std::unique_ptr<TextSource> source,
                                           const SourceOptions& options) {
  return std::make_unique<ParallelSource>(std::move(source), options);
}

}  // namespace skep::ingest
