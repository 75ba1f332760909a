#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/read/reader.h"
#include "storage/format/predicate.h"

namespace skep::testing {

// Predicates whose literals are values of a file: those at the edges of statistics are the likely
// mistakes.
class RandomPredicates {
 public:
  // `random` must outlive it.
  RandomPredicates(const arrow::RecordBatch& rows,
                   const std::vector<Column>& columns,
                   std::mt19937_64& random);

  // No column has a value that can be a literal.
  bool empty() const { return columns_.empty(); }
  // Comparisons under at most `depth` of AND, OR, NOT.
  format::Predicate Next(int depth);

 private:
  size_t Below(size_t bound) { return random_() % bound; }

  std::mt19937_64& random_;
  std::vector<std::string> columns_;
  std::vector<std::vector<std::string>> texts_;  // of each column
};

// For people: "(c0 <= '5')", the operator by its number.
std::string TextOf(const format::Predicate& predicate);

enum class Pruning { kOff, kOn };

// Positions of the rows that pass, with or without leaving out what the file says has none.
absl::StatusOr<std::vector<int64_t>> Passing(orc::Reader& reader,
                                             const format::BoundPredicate& predicate,
                                             Pruning pruning,
                                             orc::ReadCounters* counters);

}  // namespace skep::testing
