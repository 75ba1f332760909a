#pragma once

#include <optional>
#include <string>

#include "server/duties/restore/reconcile_evidence.h"

namespace skep::duties {

// Readers trust a table's buckets and sort order, which an ALTER TABLE that the restore does not
// know may have changed. Reads the table's later files, and takes from `table` what they
// contradict. Returns a line for the report if it does, or if it cannot tell.
std::optional<std::string> GiveUpContradictedBuckets(fs::FileSystem& fs,
                                                     const TableEvidence& evidence,
                                                     const IdSet& aborted,
                                                     TableRow& table);

}  // namespace skep::duties
