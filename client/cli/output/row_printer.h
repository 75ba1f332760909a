#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "client/cli/context.h"
#include "client/cli/output/listing.h"
#include "client/table/read_rows.h"
#include "storage/format/data_format.h"
#include "storage/model/hive_type.h"

namespace skep::cli {

// Prints rows as they come. Output::kHive is that of Hive's CLI: tab-separated, without a header.
class RowPrinter {
 public:
  RowPrinter(Run& run, bool row_ids, Output output);

  client::RowSink Sink();
  // In place of the sink, for the result of SQL: decimals have all their places.
  absl::Status Start(const std::vector<Column>& columns);
  absl::Status Print(const arrow::RecordBatch& batch, const std::vector<Column>& columns);
  absl::Status End();

 private:
  absl::Status Header(const std::vector<std::string>& columns);
  absl::Status PrintRow(const client::TextRow& row);
  absl::Status Flush();
  absl::Status CheckWritten() const;

  Run& run_;
  std::ostream& out_;
  const bool row_ids_;
  const Output output_;
  GlobalOptions layout_;
  std::vector<std::string> columns_;
  Listing listing_;
  int64_t rows_ = 0;
  std::unique_ptr<format::RowWriter> parquet_;
};

}  // namespace skep::cli
