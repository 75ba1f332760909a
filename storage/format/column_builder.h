#pragma once

// Builds arrays of the types in vocabulary.h one value at a time.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <arrow/type_fwd.h>

#include "storage/model/hive/hive_value.h"
#include "storage/model/hive_type.h"

namespace skep::format {

arrow::Decimal128 ToDecimal128(__int128 unscaled);

// Functions that return bool append nothing and return false if the value does not fit the type.
// A batch must hold less than 2 GiB per column. Thread-compatible.
class ColumnBuilder {
 public:
  explicit ColumnBuilder(HiveType type);

  const HiveType& type() const { return type_; }
  int64_t length() const { return length_; }
  bool has_nulls() const { return !null_rows_.empty(); }

  void AppendNull();
  // Any primitive type, in the form that Hive prints. Binary values are taken as they are, and
  // with kAsHive long strings are cut.
  bool AppendText(std::string_view text, Strictness strictness = Strictness::kExact);
  void AppendBoolean(bool value);
  bool AppendInteger(int64_t value);  // also the days of a date
  void AppendDouble(double value);    // also floats
  bool AppendDecimal(const arrow::Decimal128& unscaled);
  bool AppendTime(WallTime time);

  // For a list, map or struct, append to its children and then call EndNested.
  ColumnBuilder& child(size_t index) { return children_[index]; }
  void EndNested();
  // Starts a union value and returns the child to append it to.
  ColumnBuilder& BeginUnion(size_t tag);

  // Returns the array and resets the builder.
  std::shared_ptr<arrow::Array> Finish();

 private:
  template <class T>
  bool Push(T value);
  template <class T>
  bool PushNarrowed(int64_t value);
  bool AppendBytes(std::string_view bytes, Strictness strictness);
  std::shared_ptr<arrow::ArrayData> FinishData(const std::shared_ptr<arrow::DataType>& type);

  HiveType type_;
  size_t width_;  // of a fixed-width value in `values_`, otherwise 0
  int64_t length_ = 0;
  std::vector<int64_t> null_rows_;
  std::string values_;
  std::vector<int16_t> nanos_;
  std::vector<int32_t> offsets_{0};
  std::vector<ColumnBuilder> children_;
};

// One builder per column.
class BatchBuilder {
 public:
  explicit BatchBuilder(const std::vector<Column>& columns);

  size_t size() const { return builders_.size(); }
  ColumnBuilder& column(size_t index) { return builders_[index]; }
  // Returns `rows` rows, padding shorter columns with nulls, and resets the builder.
  std::shared_ptr<arrow::RecordBatch> Finish(int64_t rows);

 private:
  std::shared_ptr<arrow::Schema> schema_;
  std::vector<ColumnBuilder> builders_;
};

}  // namespace skep::format
