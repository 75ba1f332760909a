#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <arrow/type_fwd.h>

#include "storage/model/hive_type.h"
#include "storage/model/names.h"

namespace skep::sql {

// What SHOW TRANSACTIONS, LOCKS or COMPACTIONS lists.
struct Activity {
  enum class Kind { kTransactions, kLocks, kCompactions };
  Kind kind = Kind::kTransactions;
  TableName table = {};  // without a table: the whole database; empty: everything
  std::string partition = {};
  bool extended = false;
};

struct ResultHeader {
  std::vector<Column> columns;
  std::optional<Activity> activity = {};
};

// Gets the rows of a statement, with the types of storage/format/vocabulary.h. An error ends the
// statement.
struct ResultSink {
  // Called once, before the first batch. Not called for a statement without a result.
  std::function<absl::Status(const ResultHeader&)> start;
  std::function<absl::Status(const arrow::RecordBatch&)> batch;
};

}  // namespace skep::sql
