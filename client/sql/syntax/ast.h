#pragma once

// Syntax trees of Hive's queries and writes. Names are in lower case. An offset is that of the
// token which errors point to.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/ddl/create_table.h"
#include "storage/model/catalog.h"
#include "storage/model/hive_type.h"

namespace skep::sql {

struct Query;
struct Window;

// The call that `CASE subject WHEN ...` becomes. The subject is its first argument.
inline constexpr std::string_view kSimpleCase = "#case";

// A sum divided by a count as `avg` does it, in the type of the third argument.
inline constexpr std::string_view kQuotient = "#quotient";

// The virtual column with the file of a row.
inline constexpr std::string_view kFileNameColumn = "input__file__name";

struct Expression {
  enum class Kind {
    kNull,
    kLiteral,       // `text` is a value of `type`
    kName,          // a column, or the table before a dot
    kField,         // arguments[0].text
    kStar,          // `text` is the table, or empty
    kCall,          // a function or an operator, named by `text`
    kCast,          // to `type`
    kInterval,      // arguments[0] of the unit `text`
    kBareInterval,  // the same without INTERVAL; beside a number, `text` is an alias instead
    kSubquery,      // of one value
    kExists,        // EXISTS (query)
    kInSubquery,    // arguments[0] IN (query); with a comparison as `text`, that ANY (query)
  };

  Kind kind = Kind::kNull;
  size_t offset = 0;
  std::string text = {};
  std::vector<Expression> arguments = {};
  HiveType type = {};
  bool distinct = false;
  std::shared_ptr<const Query> query = {};
  std::shared_ptr<const Window> window = {};

  bool IsCall(std::string_view name) const { return kind == Kind::kCall && text == name; }
};

struct OrderKey {
  Expression value;
  bool descending = false;
  std::optional<bool> nulls_first = {};  // unset: as hive.default.nulls.last says
};

struct FrameBound {
  enum class Kind { kPreceding, kCurrentRow, kFollowing };

  Kind kind = Kind::kCurrentRow;
  std::optional<int64_t> distance = {};  // unset: UNBOUNDED
};

struct Frame {
  bool range = false;  // RANGE, not ROWS
  FrameBound start = {};
  FrameBound end = {};
};

struct Window {
  std::string name;  // in a WINDOW clause
  std::string base;  // the named window that this one extends
  std::vector<Expression> partition_by;
  std::vector<OrderKey> order_by;
  std::optional<Frame> frame;
};

struct Name {
  std::string database;  // empty: the current one
  std::string table;
  size_t offset = 0;
};

enum class JoinKind { kInner, kLeft, kRight, kFull, kSemi, kAnti };

// TABLESAMPLE.
struct Sample {
  enum class Kind { kBucket, kPercent, kRows };

  Kind kind = Kind::kBucket;
  size_t offset = 0;
  double percent = 0;
  int64_t number = 0;  // of rows, or of the bucket from 1
  int64_t buckets = 0;
  std::vector<Expression> keys = {};  // empty: the table's bucket columns
};

// FOR SYSTEM_VERSION AS OF, FOR SYSTEM_TIME AS OF, or table_changes().
struct Past {
  enum class Kind { kVersion, kTime, kChanges };

  Kind kind = Kind::kVersion;
  std::vector<Expression> points = {};  // two for kChanges
};

// The grouped subqueries in the FROM clauses of a statement that have the same text.
struct Repetition {
  int count = 0;
  bool is_summarized = false;  // one is the only source of a GROUP BY query without WHERE
};

// One element of a FROM clause.
struct Source {
  enum class Kind { kTable, kSubquery, kJoin, kLateralView };

  Kind kind = Kind::kTable;
  Name name = {};  // other kinds have only its offset
  std::string alias = {};
  std::vector<std::string> columns = {};  // aliases, or the USING list of a join
  std::shared_ptr<const Query> query = {};
  std::vector<Source> inputs = {};
  JoinKind join = JoinKind::kInner;           // kLeft for LATERAL VIEW OUTER
  std::optional<Expression> expression = {};  // ON, or the function of a lateral view
  // How often the statement names a WITH definition, or how many inserts follow a FROM clause.
  // Copies share the counter, which thus identifies them.
  std::shared_ptr<int> uses = {};
  std::shared_ptr<Repetition> repetition = {};
  std::shared_ptr<const Sample> sample = {};  // of a table
  bool with_file_name = false;                // the statement may use this table's kFileNameColumn
  std::shared_ptr<const Past> past = {};      // of a table
};

struct SelectItem {
  Expression value;
  std::vector<std::string> aliases = {};  // several for the columns of a generator
};

// Indexes into Query::group_by followed by Query::set_keys.
using GroupingSet = std::vector<size_t>;

struct Query {
  enum class Kind { kSelect, kValues, kSetOperation };

  Kind kind = Kind::kSelect;
  size_t offset = 0;
  std::vector<Source> with;  // subqueries with an alias

  bool distinct = false;
  std::vector<SelectItem> items;
  std::optional<Source> from;
  std::optional<Expression> where;
  std::vector<Expression> group_by;
  std::vector<Expression> set_keys;        // as GROUPING SETS lists them
  std::vector<GroupingSet> grouping_sets;  // also those of ROLLUP and CUBE
  std::optional<Expression> having;
  std::vector<Window> windows;
  std::optional<Expression> qualify;

  std::vector<std::vector<Expression>> rows;  // VALUES

  std::string set_operator;  // "UNION ALL"
  std::vector<Query> inputs;

  std::vector<OrderKey> order_by;
  std::optional<int64_t> limit;
  int64_t skip = 0;
};

// One column of a PARTITION clause.
struct PartitionTerm {
  Expression column;
  std::string comparison = {};  // empty for a dynamic column
  Expression value = {};
};

struct Insert {
  Name table;
  bool overwrite = false;
  bool if_not_exists = false;
  std::vector<PartitionTerm> partition = {};
  std::vector<Expression> columns = {};  // names; empty: all
  Query query = {};
  // Set for INSERT OVERWRITE DIRECTORY: its location and format. `table` then has only an offset.
  std::optional<ddl::CreateTable> directory = {};
};

// A constraint as a statement defines it. Its name may be empty.
struct ConstraintClause {
  TableConstraint constraint;
  size_t offset = 0;
  Name parent = {};           // of a foreign key
  bool says_disable = false;  // or NOT ENFORCED
};

// A WHEN clause of MERGE. UPDATE and DELETE consist of one.
struct Action {
  enum class Kind { kUpdate, kDelete, kInsert };

  Kind kind = Kind::kUpdate;
  size_t offset = 0;
  std::optional<Expression> condition = {};
  std::vector<Expression> columns = {};  // names; empty in an insert: all
  std::vector<Expression> values = {};
};

// UPDATE, DELETE or MERGE.
struct Change {
  Source target;
  std::optional<Source> source = {};         // of MERGE
  std::optional<Expression> condition = {};  // WHERE or ON
  std::vector<Action> actions = {};
  std::vector<Source> with = {};
};

}  // namespace skep::sql
