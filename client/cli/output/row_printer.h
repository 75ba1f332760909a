#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include "client/cli/context.h"
#include "client/cli/output/listing.h"
#include "client/cli/output/separated.h"
#include "client/table/read_rows.h"
#include "storage/format/data_format.h"
#include "storage/model/hive_type.h"

namespace skep::cli {

// Prints rows in groups, on several threads. Output::kHive is that of Hive's CLI: tab-separated,
// without a header.
class RowPrinter {
 public:
  RowPrinter(Run& run, bool row_ids, Output output);

  client::RowSink Sink();
  // In place of the sink, for the result of SQL: decimals have all their places.
  absl::Status Start(const std::vector<Column>& columns);
  absl::Status Print(const arrow::RecordBatch& batch);
  absl::Status End();

 private:
  // Rows that wait to be printed.
  struct Part {
    std::shared_ptr<const table::ScanBatch> batch;
    std::string partition;
    int64_t begin = 0;  // in the batch
    int64_t end = 0;
    int64_t rows_before = 0;
  };

  bool is_separated() const { return output_ == Output::kCsv || output_ == Output::kTsv; }
  bool is_aligned() const {
    return output_ == Output::kTable || output_ == Output::kWide || output_ == Output::kName;
  }
  absl::Status Add(table::ScanBatch batch, const std::string& partition);
  void AppendJson(const Part& part, std::string* out) const;
  absl::Status ForEachLine(
      const Part& part,
      absl::FunctionRef<absl::Status(std::span<const std::string_view>, int64_t)> visit) const;
  absl::Status Format(const Part& part, std::string* out) const;
  absl::Status Flush();
  absl::Status FlushTable();
  absl::Status CheckWritten() const;

  Run& run_;
  std::ostream& out_;
  const bool row_ids_;
  const Output output_;
  GlobalOptions layout_;
  bool all_places_ = true;
  std::vector<Column> columns_;
  Listing listing_;
  SeparatedForm form_;
  std::vector<Part> parts_;
  std::vector<std::string> texts_;  // of the parts
  int64_t waiting_bytes_ = 0;
  int64_t rows_ = 0;
  std::unique_ptr<format::RowWriter> parquet_;
};

}  // namespace skep::cli
