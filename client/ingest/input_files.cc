#include "client/ingest/input_files.h"

#include <filesystem>
#include <span>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "skep/stream_writer.h"
#include "storage/base/counted.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/foreign_logs.h"

namespace skep::ingest {

absl::Status InputFiles::Open(const std::string& position) {
  if (options_.inputs.empty())
    return InputError(options_.table.ToString(), "no input is given; name a file, or - for a pipe");
  SKEP_ASSIGN_OR_RETURN(paths_, ListInputPaths(fs_, options_.inputs));
  table::ForeignLogFinder logs(fs_);
  for (InputPath& path : paths_) {
    if (path.path != "-") SKEP_RETURN_IF_ERROR(logs.CheckFile(path.path));
    std::erase_if(path.values, [&](const PathValue& value) {
      return !value.below && !options_.path_partitions;
    });
  }
  SKEP_ASSIGN_OR_RETURN(committed_, SourcePosition::Parse(position, options_.source));
  SKEP_ASSIGN_OR_RETURN(first_, TextInput::Open(paths_[0].path, options_.input.encoding));
  return absl::OkStatus();
}

absl::StatusOr<FieldEvidence> InputFiles::Survey() {
  FieldEvidence table;
  const auto add = [&](const std::string& path, std::unique_ptr<TextInput> text) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const auto source,
                          OpenRowSource(fs_, path, std::move(text), source_options_));
    return source->Survey(table);
  };
  while (true) {
    SKEP_ASSIGN_OR_RETURN(auto text, first_->Reread(paths_[0].path, kInferenceSampleBytes));
    const absl::Status status = add(paths_[0].path, std::move(text));
    surveyed_ = first_->is_rereadable();
    // The sample of a stream may end anywhere, and the rows before an error are still to be loaded.
    if (surveyed_ || table.fields.empty()) SKEP_RETURN_IF_ERROR(status);
    if (!table.fields.empty()) break;
    if (paths_.size() == 1)
      return InputError(first_->name(), "is empty, so there are no columns to infer");
    paths_.erase(paths_.begin());
    SKEP_ASSIGN_OR_RETURN(first_, TextInput::Open(paths_[0].path, options_.input.encoding));
  }
  for (const InputPath& later : std::span(paths_).subspan(1)) {
    std::error_code ignored;
    if (later.path == "-" || !std::filesystem::is_regular_file(later.path, ignored)) {
      surveyed_ = false;
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(auto text, TextInput::Open(later.path, options_.input.encoding));
    SKEP_RETURN_IF_ERROR(add(later.path, std::move(text)));
  }
  return table;
}

absl::Status InputFiles::Start(const Target& target, LoadState load) {
  target_ = target;
  load_ = std::move(load);
  return StartNext(std::move(first_));
}

absl::StatusOr<format::BatchPtr> InputFiles::Next(int64_t max_rows) {
  const int64_t to_skip = committed_.rows - position_.rows;
  SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch,
                        Read(to_skip > 0 ? std::min(to_skip, format::kReadBatchRows) : max_rows));
  if (batch == nullptr && to_skip > 0) return NotAReplay("it has fewer rows");
  if (batch == nullptr || batch->num_rows() == 0) return batch;
  const format::BatchPtr read = batch;
  SKEP_ASSIGN_OR_RETURN(batch, path_columns_.Fill(batch));
  const bool first = position_.rows == 0;
  if (first) {  // the values of a fixed partition are not in the rows
    const std::vector<Column> keys(
        target_.columns.begin() + static_cast<ptrdiff_t>(target_.data_columns),
        target_.columns.end());
    position_.all_rows = Crc32c(NormalizePartitionName(options_.partition, keys));
  }
  if (!options_.source.empty()) position_.Advance(*batch, target_);
  if (to_skip <= 0) return batch;
  const auto was_committed = [&](int64_t row, uint32_t checksum, uint32_t stored) {
    return checksum == stored || EarlierRowChecksum(*read, target_.columns, row) == stored;
  };
  if (first && !was_committed(0, position_.first_row, committed_.first_row)) {
    return NotAReplay("its first row differs",
                      ". If an earlier release began it, try --escapes none");
  }
  if (position_.rows < committed_.rows) return batch->Slice(0, 0);
  if (was_committed(batch->num_rows() - 1, position_.last_row, committed_.last_row)) {
    if (!committed_.all_rows || committed_.all_rows == position_.all_rows)
      return batch->Slice(0, 0);
    return NotAReplay("one of those rows differs, or went to another partition",
                      fmt::format(". If you have corrected it in the table too, set the table "
                                  "property {} to '{}'",
                                  client::SourcePositionKey(options_.source),
                                  Position()));
  }
  return NotAReplay(
      Places().Of(batch->num_rows() - 1) + " differs",
      fmt::format(". If an earlier release began it, give --escapes none --skip-blank-rows"
                  ". If the table has that very row cut short, because it was still being "
                  "written, correct it there, and set the table property {} to '{}'",
                  client::SourcePositionKey(options_.source),
                  Position()));
}

absl::Status InputFiles::StartNext(std::unique_ptr<TextInput> text) {
  if (input_ != nullptr) earlier_bytes_ = bytes_read();
  const InputPath& path = paths_[opened_++];
  SKEP_ASSIGN_OR_RETURN(input_, OpenRowSource(fs_, path.path, std::move(text), source_options_));
  return path_columns_.Start(path, target_, source_options_, *input_);
}

absl::StatusOr<format::BatchPtr> InputFiles::Read(int64_t max_rows) {
  while (true) {
    SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch, input_->Next(max_rows));
    if (batch != nullptr || opened_ == paths_.size()) return batch;
    SKEP_ASSIGN_OR_RETURN(auto text,
                          TextInput::Open(paths_[opened_].path, options_.input.encoding));
    SKEP_RETURN_IF_ERROR(StartNext(std::move(text)));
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
