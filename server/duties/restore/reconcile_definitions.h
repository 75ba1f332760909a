#pragma once

// What the files betray of changes to a table's definition that a restore does not know.

#include <string>
#include <vector>

#include "server/duties/restore/reconcile_evidence.h"

namespace skep::duties {

// Gives `table` the columns and wider types that the files of its later, committed writes have, so
// that rewriting a row keeps their values. Returns lines for the report, also about other
// differences. Text files do not show their columns.
std::vector<std::string> AdoptLaterColumns(fs::FileSystem& fs,
                                           const TableEvidence& evidence,
                                           const IdSet& aborted,
                                           TableRow& table);

// Lines for the report about an external table: that its directory is gone, or that it is an
// Iceberg table with newer metadata than it points to.
std::vector<std::string> ExamineExternalTable(fs::FileSystem& fs, const TableRow& table);

}  // namespace skep::duties
