#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/sql/engine/vectors.h"
#include "storage/table/row_filter.h"

namespace skep::sql {

// The keys on one side of a join, with which a scan of the other leaves out most rows that have no
// partner. It keeps a bit for each hash. Thread-safe once it is filled.
class KeyFilter {
 public:
  // Whether columns of these types have equal hashes for equal values.
  static bool Supports(const HiveType& a, const HiveType& b);

  // `column` is that of the scan.
  KeyFilter(std::string column, int64_t expected_keys);
  // Keeps share number `share` of all keys instead. Each row is in exactly one share.
  static KeyFilter Share(std::string column, int64_t share, int64_t shares);
  void Add(const VectorReader& keys, const HiveType& type, idx_t count);
  void Narrow(const arrow::RecordBatch& rows, std::vector<table::RowRun>* live) const;

 private:
  template <class HashAt>
  std::vector<table::RowRun> Matching(const arrow::Array& keys,
                                      const std::vector<table::RowRun>& live,
                                      const HashAt& hash_at) const;

  const std::string column_;
  const int shift_;
  std::vector<uint64_t> bits_;
  bool keeps_unread_ = true;  // the rows of a scan that does not read the column
};

}  // namespace skep::sql
