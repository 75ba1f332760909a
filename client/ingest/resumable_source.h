#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "client/ingest/row_source.h"

namespace skep::ingest {

// All the rows of one ingest, from a source that can go on where an earlier one stopped. Next may
// return empty batches while it gets there.
class ResumableSource : public RowSource {
 public:
  // Before the first Next. `position` is empty, or what Position returned in an earlier ingest.
  // Errors, also of Next: kInvalidRequest if it is not a position in this source.
  virtual absl::Status Seek(const std::string& position) = 0;
  // After the last row that Next returned. At most 4000 bytes.
  virtual std::string Position() const = 0;
  // The rows before the position of Seek that have been passed.
  virtual int64_t skipped_rows() const = 0;
};

// The files or standard input of `options`, one after the other. They are resumed by reading them
// again from the start. `fs` and `options` must outlive the source.
absl::StatusOr<std::unique_ptr<ResumableSource>> OpenInputs(fs::FileSystem& fs,
                                                            const IngestOptions& options);

}  // namespace skep::ingest
