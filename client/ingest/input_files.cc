#include "client/ingest/input_files.h"

#include <arrow/api.h>
#include <fmt/format.h>

#include "skep/stream_writer.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/fs/location.h"

namespace skep::ingest {

absl::Status InputFiles::Open(const std::string& position) {
  if (options_.inputs.empty())
    return InputError(options_.table.ToString(), "no input is given; name a file, or - for a pipe");
  for (const std::string& path : options_.inputs) {
    if (path == "-") continue;
    if (fs::IsUri(path)) {
      return InputError(fs::PrintableLocation(path),
                        "ingest reads local files and standard input; download the file, or "
                        "register its directory as an external table and use INSERT ... SELECT");
    }
    SKEP_RETURN_IF_ERROR(fs_.Stat(path).status());
  }
  SKEP_ASSIGN_OR_RETURN(committed_, SourcePosition::Parse(position, options_.source));
  return OpenNext();
}

absl::Status InputFiles::Start(const Target& target) {
  target_ = target;
  return input_->Start(target_);
}

absl::StatusOr<format::BatchPtr> InputFiles::Next(int64_t max_rows) {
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

absl::Status InputFiles::OpenNext() {
  if (input_ != nullptr) earlier_bytes_ = bytes_read();
  SKEP_ASSIGN_OR_RETURN(input_, OpenRowSource(fs_, options_.inputs[opened_++], options_.input));
  return absl::OkStatus();
}

absl::StatusOr<format::BatchPtr> InputFiles::Read(int64_t max_rows) {
  while (true) {
    SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch, input_->Next(max_rows));
    if (batch != nullptr || opened_ == options_.inputs.size()) return batch;
    SKEP_RETURN_IF_ERROR(OpenNext());
    SKEP_RETURN_IF_ERROR(input_->Start(target_));
  }
}

absl::Status InputFiles::NotAReplay(const std::string& reason, const std::string& further) const {
  return InputError(
      "source " + options_.source,
      fmt::format("{1} has {0} of it, but this input is not the same: {2}. Replay the source "
                  "from its start, or give new input another --source{3}",
                  Counted(committed_.rows, "row"),
                  options_.table.ToString(),
                  reason,
                  further));
}

}  // namespace skep::ingest
