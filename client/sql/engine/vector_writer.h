#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "client/sql/engine/vectors.h"

namespace skep::sql {

// Moves the values of one column from Arrow arrays to DuckDB's vectors. Thread-compatible.
class VectorWriter {
 public:
  // Copies the `rows` of `array`, which ascend, to the start of an empty vector.
  void Write(const arrow::Array& array,
             std::span<const uint32_t> rows,
             const HiveType& type,
             duckdb_vector vector);

 private:
  // The last dictionary in both forms. DuckDB's ends with a null.
  std::shared_ptr<arrow::ArrayData> entries_;
  std::unique_ptr<SharedDictionary> dictionary_;
};

}  // namespace skep::sql
