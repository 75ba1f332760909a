#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/resumable_source.h"
#include "client/ingest/source_position.h"
#include "skep/stream_writer.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/fs/location.h"

namespace skep::ingest {
namespace {

class InputFiles final : public ResumableSource {
 public:
  InputFiles(fs::FileSystem& fs, const IngestOptions& options) : fs_(fs), options_(options) {}

  absl::Status Seek(const std::string& position) override {
    SKEP_ASSIGN_OR_RETURN(committed_, SourcePosition::Parse(position, options_.source));
    return absl::OkStatus();
  }
  std::string Position() const override { return position_.ToString(); }
  int64_t skipped_rows() const override { return std::min(position_.rows, committed_.rows); }

  absl::StatusOr<std::vector<Column>> InferColumns() override {
    if (input_ == nullptr) SKEP_RETURN_IF_ERROR(OpenNext());
    return input_->InferColumns();
  }

  absl::Status Start(const Target& target) override {
    target_ = target;
    if (input_ == nullptr) SKEP_RETURN_IF_ERROR(OpenNext());
    return input_->Start(target_);
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    const int64_t to_skip = committed_.rows - position_.rows;
    SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch,
                          Read(to_skip > 0 ? std::min(to_skip, format::kReadBatchRows) : max_rows));
    if (batch == nullptr && to_skip > 0) return NotAReplay("it has fewer rows");
    if (batch == nullptr || batch->num_rows() == 0) return batch;
    position_.Advance(*batch, target_.columns);
    if (to_skip <= 0) return batch;
    if (position_.first_row != committed_.first_row) return NotAReplay("its first row differs");
    if (position_.rows < committed_.rows || position_ == committed_) return batch->Slice(0, 0);
    return NotAReplay(
        Places().Of(batch->num_rows() - 1) + " differs",
        fmt::format(". If the table has that very row cut short, because it was still being "
                    "written, correct it there, and set the table property {} to '{}'",
                    client::SourcePositionKey(options_.source),
                    Position()));
  }

  RowPlaces Places() const override { return input_->Places(); }
  std::vector<int> GivenColumns() const override { return input_->GivenColumns(); }
  int64_t bytes_read() const override { return earlier_bytes_ + input_->bytes_read(); }

 private:
  absl::Status OpenNext() {
    if (input_ != nullptr) earlier_bytes_ = bytes_read();
    SKEP_ASSIGN_OR_RETURN(input_, OpenRowSource(fs_, options_.inputs[opened_++], options_.input));
    return absl::OkStatus();
  }

  absl::StatusOr<format::BatchPtr> Read(int64_t max_rows) {
    while (true) {
      SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch, input_->Next(max_rows));
      if (batch != nullptr || opened_ == options_.inputs.size()) return batch;
      SKEP_RETURN_IF_ERROR(OpenNext());
      SKEP_RETURN_IF_ERROR(input_->Start(target_));
    }
  }

  absl::Status NotAReplay(const std::string& reason, const std::string& further = "") const {
    return InputError(
        "source " + options_.source,
        fmt::format("{1} has {0} of it, but this input is not the same: {2}. Replay the source "
                    "from its start, or give new input another --source{3}",
                    Counted(committed_.rows, "row"),
                    options_.table.ToString(),
                    reason,
                    further));
  }

  fs::FileSystem& fs_;
  const IngestOptions& options_;
  Target target_;
  std::unique_ptr<RowSource> input_;
  size_t opened_ = 0;
  int64_t earlier_bytes_ = 0;
  SourcePosition committed_;  // by an earlier ingest
  SourcePosition position_;   // of the rows read
};

}  // namespace

absl::StatusOr<std::unique_ptr<ResumableSource>> OpenInputs(fs::FileSystem& fs,
                                                            const IngestOptions& options) {
  if (options.inputs.empty())
    return InputError(options.table.ToString(), "no input is given; name a file, or - for a pipe");
  for (const std::string& path : options.inputs) {
    if (path == "-") continue;
    if (fs::IsUri(path)) {
      return InputError(fs::PrintableLocation(path),
                        "ingest reads local files and standard input; download the file, or "
                        "register its directory as an external table and use INSERT ... SELECT");
    }
    SKEP_RETURN_IF_ERROR(fs.Stat(path).status());
  }
  return std::make_unique<InputFiles>(fs, options);
}

}  // namespace skep::ingest
