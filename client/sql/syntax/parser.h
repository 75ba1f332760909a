#pragma once

#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "client/ddl/token_stream.h"
#include "client/sql/syntax/ast.h"

namespace skep::sql {

// A statement that the query engine runs. Several inserts are one multi-table insert.
using DataStatement = std::variant<Query, std::vector<Insert>, Change>;

// Where the expression of a SELECT item is. Comments and blanks after it are included.
struct ItemText {
  size_t start = 0;
  size_t end = 0;
  bool is_integer = false;
};

// Recursive descent over one statement. The first error is kept and moves the cursor to the end, so
// callers go on with empty results and check Finish once. Thread-compatible.
class Parser {
 public:
  // Each `?` takes the next of `parameters`. They and `text` must outlive the parser.
  explicit Parser(std::string_view text, std::span<const Expression> parameters = {});

  // Returns the first error, or one for tokens or parameters that are left.
  absl::Status Finish();
  absl::Status ErrorAt(size_t offset,
                       std::string_view message,
                       ErrorReason reason = ErrorReason::kInvalidRequest) const;
  void Fail(size_t offset,
            std::string_view message,
            ErrorReason reason = ErrorReason::kInvalidRequest);
  void Expected(std::string_view what) { Check(tokens_.Expected(what)); }
  // For the functions of client/ddl, whose results go through Check.
  ddl::TokenStream& tokens() { return tokens_; }
  void Check(const absl::Status& status);
  template <class T>
  T Check(absl::StatusOr<T> result) {
    Check(result.status());
    return result.ok() ? *std::move(result) : T();
  }

  std::string_view text() const { return text_; }
  bool has_parameters() const { return !parameters_.empty(); }
  size_t offset() const { return tokens_.Peek().offset; }
  bool AtEnd() const { return tokens_.Peek().kind == ddl::TokenKind::kEnd; }
  bool AtString() const { return tokens_.Peek().kind == ddl::TokenKind::kString; }
  // `phrase` is keywords in upper case, separated by spaces, or one operator such as "<=".
  bool At(std::string_view phrase, size_t ahead = 0) const { return Match(phrase, ahead) > 0; }
  bool Try(std::string_view phrase);
  // Returns the first of `phrases` that comes next, or an empty string.
  std::string_view TryOneOf(std::initializer_list<std::string_view> phrases);
  void Expect(std::string_view phrase);

  std::string TakeIdentifier(std::string_view what) { return Check(tokens_.ExpectName(what)); }
  std::string TakeString(std::string_view what) { return Check(tokens_.ExpectString(what)); }
  int64_t TakeInteger(std::string_view what);
  Name TakeName();
  std::vector<std::string> TakeIdentifiers();  // in parentheses
  // Returns nothing unless a PARTITION clause comes next.
  std::vector<PartitionTerm> TakePartition();
  // The same, without dynamic columns.
  std::vector<PartitionTerm> TakePartitionFilter();

  // constraint_parser.cc
  std::vector<Column> TakeColumnList();  // in parentheses
  ddl::CreateTable TakeTableClauses(ddl::CreateTable start);
  // A constraint of `column`, or of the table if that is null.
  void TakeConstraint(const Column* column);
  // Those that the three above have met.
  const std::vector<ConstraintClause>& constraints() const { return constraints_; }

  Expression TakeExpression();
  Query TakeQuery();
  // The offsets of the table names so far that have no database and are not defined by WITH.
  const std::vector<size_t>& unqualified_tables() const { return unqualified_tables_; }
  // The items that keys such as GROUP BY 1 have named so far, by the offset of the number.
  const std::map<size_t, ItemText>& positional_keys() const { return positional_keys_; }
  bool has_star() const { return has_star_; }  // in a SELECT list so far
  bool AtDataStatement() const;
  DataStatement TakeDataStatement();

 private:
  class Nesting;

  // Returns the number of tokens that make up `phrase`, or 0.
  size_t Match(std::string_view phrase, size_t ahead) const;
  bool AtIdentifier() const;
  size_t CountParentheses() const;  // that open next
  bool AtQueryWord(size_t ahead) const;
  // Tells "(SELECT ...) UNION ..." from "(SELECT ...) x JOIN ..." and "(SELECT ...) + 1".
  bool AtQuery() const;
  std::string TakeAlias();

  // constraint_parser.cc
  ddl::ConstraintReader ReaderOfConstraints();

  // expression_parser.cc
  std::vector<Expression> TakeExpressions();
  std::vector<Expression> TakeArguments();  // in parentheses
  Expression TakeLogical(std::string_view word);
  Expression TakeNegation();
  Expression TakePredicate();
  bool TakePredicateSuffix(Expression* left);
  Expression TakeComparison(size_t start, std::string_view symbol, Expression left);
  bool TakeIsTest(Expression* left);
  Expression TakeBinary(size_t level);
  Expression TakeUnary();
  Expression TakePrimary();
  Expression TakeParenthesized();
  Expression TakeParameter();
  Expression TakeNumber();
  Expression TakeTypedLiteral(TypeKind kind);
  Expression TakeInterval();
  bool AtTimeUnit() const;
  Expression TakeTimeUnit(Expression count, Expression::Kind kind);
  Expression TakeSummand(size_t level, bool first);
  Expression TakeCase();
  Expression TakeCast();
  Expression TakeNameOrCall();
  Expression TakeWithinGroup(Expression call);
  Window TakeWindow();
  Frame TakeFrame();
  FrameBound TakeFrameBound();
  std::vector<OrderKey> TakeOrderKeys();

  // query_parser.cc
  std::vector<Source> TakeWith();
  Query TakeSetOperations();
  Query TakeQueryTerm();
  Query TakeSelect(const Source* leading_from);
  void TakeGroupBy(Query* query);
  void NotePositionalKeys(const std::vector<Expression>& keys, const std::vector<ItemText>& items);
  int64_t TakeRowCount();
  void TakeOrderAndLimit(Query* query);
  Source TakeFrom();
  std::optional<JoinKind> TakeJoinKind();
  Source TakeSource();
  void TakeSubquery(Source* source);
  std::shared_ptr<const Past> TakeAsOf();  // null if there is none
  void TakeTableChanges(Source* source);
  Sample TakeSample();
  Source TakeLateralView(Source input);

  // write_parser.cc
  std::vector<Expression> TakeColumnNames();
  Insert TakeInsert(const Source* leading_from);
  Source TakeTarget();
  Change TakeChange();
  Action TakeAssignments(const Source& target);
  Action TakeWhenClause(const Source& target);

  const std::string_view text_;
  const std::span<const Expression> parameters_;
  size_t parameters_taken_ = 0;
  absl::Status status_;
  ddl::TokenStream tokens_;
  std::vector<Source> common_tables_;  // of the enclosing WITH clauses, innermost last
  std::map<std::string, std::shared_ptr<Repetition>> repetitions_;  // by text
  std::vector<size_t> unqualified_tables_;
  std::map<size_t, ItemText> positional_keys_;
  std::vector<ConstraintClause> constraints_;
  size_t sources_ = 0;  // queries and tables
  bool has_star_ = false;
  bool names_files_ = false;  // the statement has kFileNameColumn
  int depth_ = 0;
  int height_ = 0;  // the lowest level of the tree that the innermost Nesting has reached
};

// Limits the depth of the syntax tree, so that walking it cannot overflow the stack.
class Parser::Nesting {
 public:
  // With `levels` 0, only Deepen nests.
  explicit Nesting(Parser& parser, int levels = 1);
  ~Nesting();
  // For each left-associative operator, which moves all that came before it one level down.
  void Deepen();

 private:
  Parser& parser_;
  const int outer_depth_;
  const int outer_height_;
};

}  // namespace skep::sql
