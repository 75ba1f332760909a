#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/input_paths.h"
#include "client/ingest/path_columns.h"
#include "client/ingest/row_source.h"
#include "client/ingest/source_position.h"

namespace skep::ingest {

// The files or standard input of one ingest, one after the other. It goes on where an earlier
// ingest stopped by reading them again from the start, and Next returns empty batches meanwhile.
class InputFiles {
 public:
  // `fs` and `options` must outlive this.
  InputFiles(fs::FileSystem& fs, const IngestOptions& options) : fs_(fs), options_(options) {
    source_options_.load = &load_;
  }

  // Comes first. `position` is empty, or what Position returned in an earlier ingest. Errors, also
  // of Next: kInvalidRequest if it is not a position in these inputs.
  absl::Status Open(const std::string& position);
  const std::vector<InputPath>& paths() const { return paths_; }
  // After the last row that Next returned. At most 4000 bytes.
  std::string Position() const { return position_.ToString(); }
  // The rows before the position of Open that have been passed.
  int64_t skipped_rows() const { return std::min(position_.rows, committed_.rows); }

  // Reads all files, or the beginning of a pipe, and drops empty first files from `paths`.
  absl::StatusOr<FieldEvidence> Survey();
  // Whether that has seen every value.
  bool is_surveyed() const { return surveyed_; }

  // As in RowSource.
  absl::Status Start(const Target& target, LoadState load);
  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows);
  RowPlaces Places() const { return input_->Places(); }
  std::vector<int> GivenColumns() const { return path_columns_.AddTo(input_->GivenColumns()); }
  int64_t bytes_read() const { return earlier_bytes_ + input_->bytes_read(); }

 private:
  absl::Status StartNext(std::unique_ptr<TextInput> text);
  absl::StatusOr<format::BatchPtr> Read(int64_t max_rows);
  absl::Status NotAReplay(const std::string& reason, const std::string& further = "") const;

  fs::FileSystem& fs_;
  const IngestOptions& options_;
  LoadState load_;
  SourceOptions source_options_{options_.input};
  Target target_;
  std::vector<InputPath> paths_;
  PathColumns path_columns_;  // of `input_`
  std::unique_ptr<RowSource> input_;
  std::unique_ptr<TextInput> first_;  // until Start
  bool surveyed_ = false;
  size_t opened_ = 0;
  int64_t earlier_bytes_ = 0;
  SourcePosition committed_;  // by an earlier ingest
  SourcePosition position_;   // of the rows read
};

}  // namespace skep::ingest
