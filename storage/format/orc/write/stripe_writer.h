#pragma once

// A stripe while it is written: row groups of its columns, and at the end its bytes.

#include <cstdint>
#include <memory>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "storage/format/orc/write/column_writer.h"

namespace skep::orc {

struct FinishedStripe {
  Stripe lengths;                                   // without the offset
  std::vector<proto::ColumnStatistics> statistics;  // by column
  std::vector<SharedBytes> bytes;  // in small blocks, which the allocator can reuse
  uint32_t checksum = 0;           // of those
};

// Confined to one thread.
class StripeWriter {
 public:
  // `stride` rows make a row group; 0: no row index. `root` is column 0.
  StripeWriter(const ColumnContext& context, std::unique_ptr<ColumnWriter> root, uint32_t stride);

  ColumnWriter& root() { return *root_; }
  uint64_t rows() const { return rows_; }
  // Bytes held, an estimate of the stripe's length.
  uint64_t size() const { return root_->size(); }

  // Calls `append(from, count)` for `rows` rows in parts that do not cross row groups; it adds
  // these rows to the root.
  using AppendPart = absl::FunctionRef<absl::Status(int64_t from, int64_t count)>;
  absl::Status Append(int64_t rows, AppendPart append);
  // Likewise, but `append` leaves out the fields of the struct `row`. They get the slots of
  // `fields` from `first` on, on several threads. No row may be null.
  absl::Status AppendInParallel(int64_t rows,
                                AppendPart append,
                                ColumnWriter& row,
                                const arrow::ArrayDataVector& fields,
                                int64_t first,
                                int threads);

  // Returns index, data, footer and checksums of the stripe, which has rows, and starts the next
  // one.
  absl::StatusOr<FinishedStripe> End();

 private:
  int64_t group_rows() const {
    return static_cast<int64_t>(stride_ == 0 ? rows_ : rows_ % stride_);
  }
  absl::Status AppendTo(ColumnWriter& column, int64_t rows, AppendPart append) const;

  const ColumnContext context_;
  std::unique_ptr<ColumnWriter> root_;
  std::vector<ColumnWriter*> columns_;  // by id
  const int64_t stride_;
  uint64_t rows_ = 0;
};

}  // namespace skep::orc
