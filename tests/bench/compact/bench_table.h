#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skep::bench {

inline constexpr std::string_view kBenchColumns =
    "id bigint, name string, amount decimal(12,2), ts timestamp";

// An unbucketed, zlib-compressed table of random rows.
struct BenchTable {
  std::string directory;
  int64_t deltas = 0;
  int64_t rows_per_delta = 0;
  bool deletes = false;  // a last write deletes a random 1 % of each delta

  int64_t highest_write_id() const { return deltas + (deletes ? 1 : 0); }
  int64_t live_rows() const {
    return deltas * (rows_per_delta - (deletes ? rows_per_delta / 100 : 0));
  }
  std::string ddl_path() const { return directory + ".sql"; }
};

// Writes the table and then its DDL file, unless that exists. Aborts on errors.
void Generate(const BenchTable& table);

}  // namespace skep::bench
