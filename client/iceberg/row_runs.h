#pragma once

// Sets of row ids, and where in a file those rows are.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/acid/acid_run.h"

namespace skep::iceberg {

using RowId = orc::AcidKey;

// Rows with consecutive ids at consecutive positions.
struct IdRun {
  RowId first;
  int64_t length = 0;
  int64_t position = 0;  // of the first

  RowId end() const { return {first.original_write_id, first.bucket, first.row_id + length}; }
};
using IdRuns = std::vector<IdRun>;

// Extends the last run if this one follows it.
void Append(const IdRun& run, IdRuns* runs);
// For rows from `position` on.
void AppendAcidRuns(std::span<const orc::AcidRun> from, int64_t position, IdRuns* runs);
int64_t CountIds(std::span<const IdRun> runs);
// Returns false if an id is there twice.
bool SortById(IdRuns* runs);

struct Division {
  IdRuns inside;
  IdRuns outside;
};
// Divides `runs`, in their order and with their positions, by whether their ids are in `set`, which
// is sorted by id.
Division Divide(std::span<const IdRun> runs, std::span<const IdRun> set);

// The positions below `rows` that `runs`, sorted by position, lack.
std::vector<int64_t> MissingPositions(std::span<const IdRun> runs, int64_t rows);

// For several files.
std::string EncodeRuns(const std::vector<IdRuns>& files);
absl::StatusOr<std::vector<IdRuns>> DecodeRuns(const std::string& path, std::string_view bytes);

}  // namespace skep::iceberg
