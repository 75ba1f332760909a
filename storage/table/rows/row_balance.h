#pragma once

#include <cstdint>
#include <string>

#include <absl/container/flat_hash_map.h>
#include <arrow/type_fwd.h>

namespace skep::table {

// Tells whether two streams have the same rows, bit for bit and in any order. It holds only those
// that one stream has given and the other has not. Thread-compatible.
class RowBalance {
 public:
  // Either may be null. All batches must have the same columns, in the types of vocabulary.h.
  void Add(const arrow::RecordBatch* left, const arrow::RecordBatch* right);

  bool is_even() const { return surplus_.empty(); }
  // About the memory that it takes.
  int64_t bytes() const { return bytes_; }

 private:
  void Count(const arrow::RecordBatch& rows, int64_t step);

  absl::flat_hash_map<std::string, int64_t> surplus_;  // of the left stream, by encoded row
  int64_t bytes_ = 0;
};

}  // namespace skep::table
