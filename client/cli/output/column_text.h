#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/format/timestamp_type.h"
#include "storage/model/hive_type.h"

namespace skep::cli {

// The values of one array as they are printed. `type` must outlive it. Thread-compatible.
class ColumnText {
 public:
  // Without `all_places`, decimals have no trailing zeros.
  ColumnText(std::shared_ptr<arrow::Array> array, const HiveType& type, bool all_places);

  bool IsNull(int64_t row) const { return has_nulls_ && array_->IsNull(row); }
  // What JSON has, but a string is neither quoted nor escaped. The row must not be NULL. Valid
  // until the next call.
  std::string_view At(int64_t row);
  void AppendJson(int64_t row, std::string* out);

 private:
  std::shared_ptr<arrow::Array> array_;
  const HiveType& type_;
  bool all_places_;
  bool has_nulls_;
  std::optional<format::TimestampReader> times_;
  std::string text_;
  char digits_[48] = {};
};

}  // namespace skep::cli
