#pragma once

// Reads the rows with given ids, and little else of their table.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/transaction_core.h"
#include "storage/format/data_format.h"
#include "storage/format/orc/tail.h"
#include "storage/table/scan_cache.h"

namespace skep::client {

// By partition: ids in any order, each with a number that the caller has chosen.
using WantedRows = std::map<std::string, std::vector<std::pair<orc::AcidKey, int64_t>>>;

struct FoundRows {
  TableId table_id;
  int64_t numbering = 0;  // see TableReader::numbering
  // Rows of one partition, in the vocabulary, and the number of each.
  std::vector<std::pair<format::BatchPtr, std::vector<int64_t>>> batches = {};
};

// Rows that the snapshot does not see are left out. `columns` may be empty. `tails` keeps the tails
// of the table's files, and may be null. Errors: those of TableReader; kOperationNotAllowed unless
// the table is full ACID.
absl::StatusOr<FoundRows> FindRows(const std::shared_ptr<TransactionCore>& core,
                                   const TableName& table,
                                   const std::vector<std::string>& columns,
                                   WantedRows wanted,
                                   std::shared_ptr<table::ScanCache> tails);

}  // namespace skep::client
