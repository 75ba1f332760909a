#pragma once

// The values of Hive's LazyBinaryColumnarSerDe.

#include <cstdint>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/format/column_builder.h"
#include "storage/format/hadoop/writable_input.h"
#include "storage/format/stored_time.h"
#include "storage/model/errors.h"

namespace skep::format {

// Thread-compatible.
class BinaryCellDecoder {
 public:
  // Errors: kInvalidRequest for an unknown time zone.
  static absl::StatusOr<BinaryCellDecoder> Make(const Properties& properties);

  // Appends one value. If it returns false, `out` must not be used again.
  bool Decode(std::string_view cell, ColumnBuilder& out);
  // Why Decode has failed, without the place: kCorruptFile, kValueOutOfRange, or kNotSupported for
  // a time whose meaning depends on a property that is not set.
  const absl::Status& status() const { return status_; }

 private:
  // These append nothing and return false for a value that reads as null, and after an error.
  bool Append(std::string_view bytes, ColumnBuilder& out);
  bool AppendValue(WritableInput& input, ColumnBuilder& out);
  bool AppendDate(int64_t stored, ColumnBuilder& out);
  bool AppendTimestamp(WritableInput& input, ColumnBuilder& out);

  void AppendElement(bool present, WritableInput& input, ColumnBuilder& out);
  void AppendList(WritableInput& input, ColumnBuilder& out);
  void AppendMap(WritableInput& input, ColumnBuilder& out);
  void AppendStruct(WritableInput& input, ColumnBuilder& out);

  bool CheckCalendar(int64_t day);
  bool Fail(ErrorReason reason, const std::string& problem);

  StoredTime time_;
  bool knows_zone_ = false;
  bool knows_calendar_ = false;
  absl::Status status_;
};

}  // namespace skep::format
