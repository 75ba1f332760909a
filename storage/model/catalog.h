#pragma once

// What the catalog knows of a table or view besides its columns, files and properties.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/model/ids.h"
#include "storage/model/names.h"

namespace skep {

// The writes that a table had when something was derived from it. Aborted write ids are left out,
// since they never become visible.
struct TableVersion {
  TableName table;  // at that time
  TableId id;
  uint32_t definition = 0;  // a checksum of its location and columns
  CommitSeq snapshot;
  int64_t high = 0;
  std::vector<std::pair<int64_t, int64_t>> open;  // inclusive ranges
  std::vector<int64_t> own;                       // of the transaction that derived it
  friend bool operator==(const TableVersion&, const TableVersion&) = default;
};

struct ViewDefinition {
  std::string query;
  std::string database;  // for the names in the query
  // A materialized view is also a transactional table, which only a rebuild may write.
  bool materialized = false;
  bool rewrite = true;                        // queries may be answered from it
  std::vector<TableVersion> built_from = {};  // its sources and itself, at the last rebuild

  // nullptr if the last rebuild did not read a table of this name.
  const TableVersion* VersionOf(const TableName& table) const {
    for (const TableVersion& version : built_from) {
      if (version.table == table) return &version;
    }
    return nullptr;
  }
  friend bool operator==(const ViewDefinition&, const ViewDefinition&) = default;
};

struct ColumnSummary {
  int64_t nulls = 0;
  int64_t distinct = 0;  // approximate
  std::string min = {};  // of numbers, dates and timestamps
  std::string max = {};
  friend bool operator==(const ColumnSummary&, const ColumnSummary&) = default;
};

struct TableStatistics {
  int64_t rows = 0;
  std::map<std::string, ColumnSummary> columns;
  TableVersion version;
  friend bool operator==(const TableStatistics&, const TableStatistics&) = default;
};

// A claim about a table's rows. Skep's writers enforce kNotNull, kDefault and kCheck if they are
// enabled; the others are for optimizers and people.
struct TableConstraint {
  enum class Kind { kPrimaryKey, kUnique, kForeignKey, kNotNull, kDefault, kCheck };
  std::string name;  // unique in its table
  Kind kind = Kind::kPrimaryKey;
  std::vector<std::string> columns;
  std::string expression = {};  // of kDefault and kCheck
  // Of kForeignKey: a primary key or unique constraint. The server sets the id.
  TableName parent = {};
  TableId parent_id = {};
  std::vector<std::string> parent_columns = {};
  bool rely = false;       // an optimizer may assume that it holds
  bool enabled = false;    // engines that can do so check new rows
  bool validated = false;  // as its author claims
  friend bool operator==(const TableConstraint&, const TableConstraint&) = default;
};

// Bytes that the catalog keeps for engines and does not interpret. They belong to a database, a
// table or a partition, and are dropped with it.
struct Attachment {
  std::string partition;  // empty: the table or database itself
  std::string key;
  std::string value;  // in a change, empty removes it
  friend bool operator==(const Attachment&, const Attachment&) = default;
};
using Attachments = std::vector<Attachment>;
// Begins the keys of the engines' statistics of columns, which hold values of rows.
inline constexpr char kColumnStatisticsAttachment[] = "hive.statistics.";

// Changes that take effect together and need no lock.
struct TableUpdate {
  std::optional<TableStatistics> statistics = {};  // replace the earlier ones
  std::optional<bool> rewrite = {};                // of a materialized view
  std::vector<std::string> drop_constraints = {};
  std::vector<TableConstraint> add_constraints = {};
};

}  // namespace skep
