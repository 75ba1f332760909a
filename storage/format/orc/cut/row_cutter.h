#pragma once

// Moves chosen rows of an ACID file into the column writers of another. Columns that have a
// ValueCutter keep their encoding. The others are decoded and encoded again, and so is the rest of
// a stripe's column from the first value that its cutter declines.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <absl/status/status.h>

#include "storage/format/orc/cut/stream_cutter.h"
#include "storage/format/orc/write/column_writer.h"
#include "storage/format/orc/write/writer.h"

namespace skep::orc {

// Confined to one thread.
class RowCutter {
 public:
  // `row` writes the struct of the table's columns, and must outlive the cutter.
  RowCutter(StoredRows source, ColumnWriter* row);
  ~RowCutter();

  const StoredRows& source() const { return source_; }
  // Sets the rows that Append takes: positions in the file, behind all earlier ones.
  void Select(std::vector<RowRange> rows);
  absl::Status Append(int64_t count);
  // See ValueCutter::Flush.
  void Flush();

 private:
  class ColumnCutter;

  absl::Status OpenStripeOf(int64_t row);
  absl::Status OpenColumns(size_t group, size_t groups, StripeSource::Portion portion);
  absl::Status Advance(int64_t count);
  absl::Status AppendDecoded();

  const StoredRows source_;
  ColumnWriter& row_;
  std::vector<RowRange> selected_;
  size_t next_selected_ = 0;
  std::optional<StripeSource> stripe_;
  int64_t stripe_end_ = 0;
  int64_t position_ = 0;        // of the cutters, in the file
  std::vector<RowRange> kept_;  // counted from there
  std::vector<ColumnCutter> cutters_;
  std::vector<uint32_t> decoded_columns_;  // their numbers in the table
  std::unique_ptr<BatchStream> decoder_;   // of those; opened when it is needed
  Batch decoded_;
};

}  // namespace skep::orc
