#pragma once

// Checksums of rows with their ids, whatever their order and whichever file holds them.

#include <cstdint>
#include <map>

#include "client/iceberg/row_runs.h"
#include "client/iceberg/state.h"
#include "client/iceberg/target_files.h"
#include "storage/format/data_format.h"

namespace skep::iceberg {

struct Digest {
  int64_t rows = 0;
  std::map<int32_t, uint64_t> sums;  // by field id; a null adds nothing

  // `rows` has the schema's columns in the vocabulary. Those that `ids` lacks, and partition
  // columns, do not count.
  absl::Status AddSourceRows(const Schema& schema, const format::BatchPtr& rows, const IdRuns& ids);
  // `ids` are sorted by position.
  absl::Status AddDataFile(const Schema& schema,
                           const TargetFiles& target,
                           const DataFile& file,
                           const IdRuns& ids);

  Digest& operator+=(const Digest& other);
  // What differs, as "the values of `price`"; empty if nothing does.
  std::string Difference(const Digest& other, const Schema& schema) const;
};

}  // namespace skep::iceberg
