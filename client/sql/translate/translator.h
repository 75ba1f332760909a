#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/sql/syntax/ast.h"
#include "client/sql/translate/budget.h"
#include "client/sql/translate/macros.h"
#include "client/sql/translate/value.h"
#include "storage/base/clock.h"
#include "storage/base/warnings.h"
#include "storage/model/id_set.h"

namespace skep::sql {

struct NamedValue {
  std::string name;
  Value value;
};

// A translated query. In `sql` its columns are named c0, c1, ...
struct Relation {
  std::string sql;
  std::string order_and_limit = {};
  std::vector<NamedValue> columns = {};  // with the expressions that compute them
  bool ordered_by_columns = true;        // `order_and_limit` refers to nothing else
  bool grouped = false;
  bool windowed = false;
  std::set<std::string> group_keys = {};  // their SQL

  std::string WholeSql() const { return sql + order_and_limit; }
  std::vector<Column> ResultColumns() const;
};

// The columns of the query that Translator::TranslateChange returns. The new row follows.
enum ChangeColumn : size_t {
  kActionColumn,  // index into Change::actions; NULL for a matched row that no action applies to
  kPartitionIndexColumn,
  kWriteIdColumn,
  kBucketColumn,
  kRowIdColumn,
  kFirstNewColumn,
};

struct Call;
struct Function;
class Translator;

struct TranslateOptions {
  std::string database;  // for names without one
  Timestamp now;
  std::function<absl::StatusOr<client::TableInfo>(const TableName&)> find_table;
  std::function<absl::StatusOr<std::string>()> user = {};
  // Null for a name that no temporary table has. Views do not see them.
  std::function<const client::TableInfo*(const TableName&)> find_temporary = {};
  TimeZone zone = {};
  bool nulls_last = true;  // in ascending order, unless the statement says otherwise
  // Stored queries and constraints see neither of these two.
  bool column_patterns = false;  // a quoted name in a SELECT list may be a regular expression
  const Macros* macros = nullptr;
  // For reading the history of the table.
  std::function<absl::StatusOr<std::shared_ptr<client::TransactionCore>>(const client::TableInfo&)>
      core_of = {};
  Warnings warn = {};
  bool expands_views = true;  // otherwise reading one is an error
  // If not empty, a SELECT returns only the rows that stem from at least one of these write ids.
  std::map<TableName, IdSet> new_write_ids = {};
  // For the inserts of one statement, which run as separate queries. Has to store the rows of a
  // relation that they share in a temporary table of this name. The translator's scans are those of
  // the relation during the call.
  std::function<absl::Status(const Translator&, const Relation&, const std::string& name)> store =
      {};
};

// Resolves names, gives each expression Hive's type, and writes DuckDB's SQL with every conversion
// spelled out. One translator serves one statement. As in Parser, the first error is kept.
class Translator {
 public:
  // `engine` and `text` must outlive the translator.
  Translator(Engine& engine, std::string_view text, TranslateOptions options)
      : engine_(engine), text_(text), options_(std::move(options)) {}

  Relation TranslateQuery(const Query& query);
  // The result has the table's columns, followed by its partition columns. Drops the scans of
  // an earlier insert.
  Relation TranslateInsert(const Insert& insert, const client::TableInfo& table);
  // The same for INSERT OVERWRITE DIRECTORY, whose columns are those of its query.
  Relation TranslateInsert(const Insert& insert);
  // The first scan is that of the target.
  Relation TranslateChange(const Change& change);
  // The conditions of a PARTITION clause, without its dynamic columns.
  std::vector<client::Condition> TranslatePartition(const std::vector<PartitionTerm>& terms,
                                                    const client::TableInfo& table);
  // A constant that names a version or a time. Without `kind`, its type says which.
  HistoryPoint TranslatePoint(const Expression& point, std::optional<Past::Kind> kind = {});
  // All rows and columns of a table.
  Relation TranslateTable(const TableName& name);

  // One value: that of a DEFAULT, or for a CHECK the least `rowid` of the only scan that fails it.
  Relation TranslateConstraint(const TableConstraint& constraint,
                               client::TableInfo table,
                               size_t offset = 0);

  // Reads a view that need not have been stored.
  Relation TranslateView(const client::TableInfo& view, size_t offset);

  // Finds the errors in a definition, whose name is at `offset`.
  void CheckMacro(const Macro& macro, size_t offset);

  const absl::Status& status() const { return status_; }
  const std::deque<TableScan>& scans() const { return scans_; }
  // False if the result depends on the time, on chance or on the session.
  bool deterministic() const { return deterministic_; }
  // Something in the statement that other sessions would not understand, such as "the macro f".
  const std::string& session_feature() const { return session_feature_; }
  // Whether an order depends on `nulls_last` being false.
  bool moves_nulls() const { return moves_nulls_; }
  // The scans of the plan have no splits yet.
  absl::StatusOr<Plan> MakePlan(const Relation& relation) const;

 private:
  struct ScopeColumn {
    enum class Visibility {
      kNormal,
      kQualified,  // merged by USING
      kVirtual,    // left out of *
    };
    std::string table;
    std::string name;
    Value value;
    Visibility visibility = Visibility::kNormal;
    bool null_extended = false;  // by an outer join
    std::string database = {};   // of a table or view without an alias
  };

  // A FROM clause or a part of one.
  struct From {
    std::string sql;
    std::vector<ScopeColumn> columns = {};
  };

  // What an expression may refer to, and what the expressions of one SELECT have used so far.
  struct Scope {
    const std::vector<ScopeColumn>& columns;
    Scope* outer = nullptr;
    const Query* query = nullptr;  // set where aggregates and windows are allowed
    std::span<const NamedValue> aliases = {};
    bool prefer_aliases = false;
    std::set<std::string> group_keys = {};
    // The offsets and names of columns outside aggregates and keys.
    std::vector<std::pair<size_t, std::string>> ungrouped = {};
    // The operands of the outermost ANDs of ON or WHERE.
    std::set<const Expression*> conjuncts = {};
    // In WHERE: the tables that an outer join extends with NULL, and on which it cannot join.
    std::set<std::string> null_extended = {};
    // The positions of the items that have a volatile call outside aggregates, windows and keys.
    std::set<size_t> volatile_items = {};
    size_t volatile_calls = 0;
    size_t subqueries = 0;
    size_t lookups = 0;    // of columns, also from subqueries
    bool in_join = false;  // in ON; `columns` are those of both sides
    bool in_aggregate = false;
    bool has_aggregate = false;
    std::string last_aggregate = {};  // its SQL
    bool has_window = false;
  };

  // A source that the statement reads more than once.
  struct Shared {
    std::string table;  // that holds its rows; empty if each use can compute them anew
    std::vector<ScopeColumn> columns = {};
  };

  // The last steps of `variables_`, as far as each was for a column of `source`.
  struct PartitionRun {
    PartitionSourcePtr source;
    int64_t begin = 0;
    int64_t end = 0;
  };

  Site At(size_t offset) { return {engine_, text_, status_, options_.zone, offset}; }
  std::string NewAlias() { return "t" + std::to_string(aliases_++); }

  // expressions.cc
  Value Translate(const Expression& expression, Scope& scope);
  std::vector<Value> TranslateAll(const std::vector<Expression>& expressions, Scope& scope);
  Value TranslateNode(const Expression& expression, Scope& scope);
  std::string TranslateCondition(const Expression& condition, Scope& scope);
  // For ON and WHERE. Adds the conditions that it implies to the scans numbered `first` up to
  // `end`.
  std::string TranslateFilter(const Expression& condition, Scope& scope, size_t first, size_t end);
  // `table` may be empty.
  std::optional<Value> FindColumn(const Expression& at,
                                  const std::string& table,
                                  Scope& scope,
                                  const std::string& database = "");
  Value TranslateName(const Expression& name, Scope& scope);
  Value TranslateField(const Expression& field, Scope& scope);
  Value TranslateCall(const Expression& call, Scope& scope);
  Value TranslateBuiltIn(const Expression& call, const Function& function, Scope& scope);
  std::optional<Value> TranslateSessionCall(const Expression& call);
  std::vector<Value> TranslateArguments(const Expression& call, Scope& scope);
  Value TranslateBareInterval(const Expression& call, Scope& scope);
  void NameDefaultPartitions(Call& call);
  Value TranslateSubquery(const Expression& expression, Scope& scope);
  Value TranslateInSubquery(const Expression& expression, const From& inner, Scope& scope);

  // macros.cc
  Value TranslateMacroCall(const Expression& call, const Macro& macro, Scope& scope);
  // Adds the volatile calls of the body to `volatile_calls`.
  Value TranslateMacroBody(const Macro& macro,
                           const std::vector<Value>& arguments,
                           size_t* volatile_calls);

  // windows.cc
  std::string TranslateWindow(const Expression& call, Scope& scope);

  // queries.cc
  Relation TranslateQuery(const Query& query, Scope* outer);
  Relation TranslateSelect(const Query& query, Scope* outer);
  std::vector<NamedValue> TranslateItems(const Query& query, Scope& scope);
  bool IsColumnPattern(const SelectItem& item, const Scope& scope) const;
  // The columns that * or a pattern stands for.
  std::vector<const ScopeColumn*> MatchColumns(const Expression& item, const Scope& scope);
  // The column that the expression casts, or an empty string.
  static std::string CastColumn(const Expression& cast, const Scope& scope);
  std::string TranslateGroupBy(const Query& query, const From& from, Scope& scope);
  std::string NewRowsFilter(const From& from);
  std::string DirectionSql(const OrderKey& key);  // " DESC NULLS FIRST"
  void TranslateOrder(const Query& query, Scope& scope, Relation* relation);
  // Converts the values to `targets` of `table`, or to their common types if there are none.
  Relation TranslateValues(const Query& query,
                           Scope* outer,
                           std::span<const Column> targets = {},
                           const client::TableInfo* table = nullptr);
  Relation TranslateSetOperation(const Query& query, Scope* outer);
  static std::string SelectList(const std::vector<NamedValue>& columns);

  // sources.cc
  From TranslateSource(const Source& source, Scope* outer);
  From TranslateUnshared(const Source& source, Scope* outer);
  client::TableInfo FindTable(const Name& name);
  From TranslateStoredSource(const Source& source);  // a table or view
  From TranslateScan(const Source& source, const client::TableInfo& table);
  From TranslateView(const Source& source, const client::TableInfo& view);
  From TranslateSample(const Sample& sample, From from, const client::TableInfo& table);
  From TranslateJoin(const Source& join, Scope* outer);
  std::string MergeUsingColumns(const Source& join, From* left, From* right);
  From TranslateLateralView(const Source& view, Scope* outer);
  // Makes a relation a subquery of a FROM clause, with the alias and column names of `source`.
  From AsSubquery(const Relation& relation, const Source& source);
  // Computes the columns once, in a subquery. They keep their names.
  From Project(From from);
  static Relation SelectAll(const From& from);
  // Gives `columns` the values of the columns of `relation`, as a subquery.
  From SelectFrom(const Relation& relation, std::vector<ScopeColumn> columns);

  // past_sources.cc
  From TranslatePast(const Source& source, const client::TableInfo& table);

  // shared_sources.cc
  From TranslateShared(const Source& source);
  From TranslateRepeated(const Source& subquery);  // which cannot be correlated
  Shared Share(const From& from);
  From ReadShared(const Shared& shared, const Source& source);
  // Prefixes the definitions of the shared sources.
  Relation WithShared(Relation relation);

  // constraints.cc
  Value TranslateStored(const TableConstraint& constraint, Scope& scope, size_t offset);
  // NULL for a column without one.
  Value DefaultOf(const Column& column, const client::TableInfo& table, size_t offset);
  // Converts a value that is stored in `column`. It may be the word DEFAULT.
  Value TranslateAssigned(const Expression& value,
                          const Column& column,
                          const client::TableInfo& table,
                          Scope& scope);

  // writes.cc
  // The columns that `names` lists, or all of `columns` if it is empty.
  std::vector<Column> ChooseColumns(const std::vector<Expression>& names,
                                    const std::vector<Column>& columns,
                                    const client::TableInfo& table);
  std::map<std::string, Value> StaticPartition(const std::vector<PartitionTerm>& terms,
                                               const client::TableInfo& table);
  From TranslateChangeInput(const Change& change, size_t* target_columns);
  std::map<std::string, Value> TranslateAssignments(const Action& action, Scope& scope);

  Engine& engine_;
  std::string_view text_;  // of the statement, or of the view that is being expanded
  const TranslateOptions options_;
  const Macros* macros_ = options_.macros;            // that `text_` may call; may be null
  std::vector<const client::TableInfo*> open_views_;  // innermost last
  std::deque<Query> view_queries_;                    // `shared_` refers to them
  absl::Status status_;
  std::deque<TableScan> scans_;
  std::vector<const Source*> common_tables_;  // of the enclosing WITH clauses, innermost last
  std::map<const void*, Shared> shared_;      // by Source::uses or Source::repetition
  std::vector<std::string> definitions_;      // for WITH, each after those that it uses
  Budget budget_;
  int aliases_ = 0;
  int dependent_nesting_ = 0;  // the deepest in the subquery that is being translated
  // An expression or query has a property if its counter grows while it is translated.
  int64_t variables_ = 0;                 // it is not constant
  int64_t nonlocal_ = 0;                  // it has a subquery or a column of an enclosing query
  int64_t unstable_ = 0;                  // computed twice, it may give different rows
  std::vector<std::string> tables_read_;  // the alias for each use of a column
  std::vector<Value> carriers_;           // its parts that have parameters
  PartitionRun partition_run_;
  bool deterministic_ = true;
  std::string session_feature_;
  bool moves_nulls_ = false;
  size_t macro_calls_ = 0;
  int bound_macros_ = 0;  // the enclosing calls whose arguments are variables
};

}  // namespace skep::sql
