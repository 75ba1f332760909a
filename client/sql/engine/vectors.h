#pragma once

// DuckDB's types, and single values of its vectors.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "client/sql/engine/duckdb_api.h"
#include "client/sql/engine/types.h"
#include "storage/format/column_builder.h"

namespace skep::sql {

// Owns an object of DuckDB's C API.
template <class Handle, const auto& Destroy>
class Owned {
 public:
  explicit Owned(Handle handle = {}) : handle_(handle) {}
  ~Owned() { Destroy(&handle_); }
  Owned(const Owned&) = delete;
  Owned& operator=(const Owned&) = delete;

  Handle& operator*() { return handle_; }
  const Handle& operator*() const { return handle_; }

 private:
  Handle handle_;
};

using LogicalType = Owned<duckdb_logical_type, duckdb_destroy_logical_type>;
LogicalType MakeLogicalType(const HiveType& type);

// The bytes of a value that DuckDB holds as an integer, or 0.
int IntegerWidth(const HiveType& type);

// A null pointer stores NULL.
void StoreScalar(const Scalar* value, const HiveType& type, duckdb_vector vector, idx_t row);

// Reads a flat vector, which must outlive the reader.
class VectorReader {
 public:
  VectorReader(duckdb_vector vector, const HiveType& type);

  bool IsNull(idx_t row) const {
    return validity_ != nullptr && (validity_[row / 64] >> (row % 64) & 1) == 0;
  }
  bool may_have_nulls() const { return validity_ != nullptr; }
  Int128 Integer(idx_t row) const;
  // The first integers. Returns false if one has more than 64 bits, as a null's may.
  bool LoadNarrow(std::span<int64_t> out) const;
  void Load(idx_t row, Scalar* value) const;
  // Returns false, and leaves `builder` unusable, if the value is outside the range of its type.
  bool AppendTo(idx_t row, format::ColumnBuilder& builder) const;
  // The same for `size` rows at once. Returns null if they need AppendTo.
  std::shared_ptr<arrow::ArrayData> ToArray(idx_t size,
                                            const std::shared_ptr<arrow::DataType>& type) const;

 private:
  double Real(idx_t row) const;
  std::string_view Text(idx_t row) const;
  template <class ValueAt>
  std::shared_ptr<arrow::Buffer> BufferOf(idx_t size, const ValueAt& value_at) const;
  // These two return false if the values do not fit.
  bool AddTimeFields(idx_t size, arrow::ArrayData& data) const;
  bool AddTextBuffers(idx_t size, arrow::ArrayData& data) const;
  bool AppendNested(idx_t row, format::ColumnBuilder& builder) const;

  TypeKind kind_;
  int width_;  // of an integer
  void* data_;
  const uint64_t* validity_;
  std::vector<VectorReader> children_;  // of a map: its keys and values
};

}  // namespace skep::sql
