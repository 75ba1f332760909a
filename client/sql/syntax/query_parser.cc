// The queries of Parser.

#include <algorithm>
#include <numeric>
#include <utility>

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include "client/ddl/constraints.h"
#include "client/sql/syntax/limits.h"
#include "client/sql/syntax/literals.h"
#include "client/sql/syntax/parser.h"

namespace skep::sql {
namespace {

constexpr size_t kMaxCubeKeys = 12;
constexpr size_t kMaxRollupKeys = 64;

// An integer key names a column by its position, which a parameter's value must not decide.
void RefuseParameterAsKey(Parser& parser, const Expression& key) {
  if (key.kind == Expression::Kind::kLiteral && parser.text().substr(key.offset).starts_with('?'))
    parser.Fail(key.offset, "a parameter cannot choose a column; write the column's name");
}

std::vector<GroupingSet> RollupSets(size_t keys) {
  std::vector<GroupingSet> sets(1);
  for (size_t size = keys; size > 0; --size) {
    GroupingSet& set = sets.emplace_back(size);
    std::iota(set.begin(), set.end(), 0);
  }
  return sets;
}

std::vector<GroupingSet> CubeSets(size_t keys) {
  std::vector<GroupingSet> sets(1);
  for (size_t key = 0; key < keys; ++key) {
    for (size_t i = 0, count = sets.size(); i < count; ++i) {
      sets.push_back(sets[i]);
      sets.back().push_back(key);
    }
  }
  return sets;
}

Query SelectAllFrom(Query inner) {
  Query outer{.offset = inner.offset};
  outer.items.push_back({{Expression::Kind::kStar, inner.offset}});
  outer.from = {.kind = Source::Kind::kSubquery,
                .query = std::make_shared<Query>(std::move(inner))};
  return outer;
}

}  // namespace

size_t Parser::CountParentheses() const {
  size_t count = 0;
  while (At("(", count)) ++count;
  return count;
}

bool Parser::AtQueryWord(size_t ahead) const {
  return At("SELECT", ahead) || At("WITH", ahead) || At("VALUES", ahead) || At("FROM", ahead);
}

bool Parser::AtQuery() const {
  constexpr std::string_view kAfterQuery[] = {")",
                                              "UNION",
                                              "INTERSECT",
                                              "EXCEPT",
                                              "MINUS",
                                              "ORDER",
                                              "SORT BY",
                                              "CLUSTER",
                                              "DISTRIBUTE",
                                              "LIMIT"};
  size_t open = CountParentheses();  // of those that come first
  if (!AtQueryWord(open)) return false;
  for (size_t ahead = open, depth = open;
       open > 0 && tokens_.Peek(ahead).kind != ddl::TokenKind::kEnd;
       ++ahead) {
    if (tokens_.Peek(ahead).IsSymbol('(')) ++depth;
    if (!tokens_.Peek(ahead).IsSymbol(')') || --depth >= open) continue;
    open = depth;
    if (std::ranges::none_of(kAfterQuery,
                             [&](std::string_view next) { return At(next, ahead + 1); }))
      return false;
  }
  return true;
}

Query Parser::TakeQuery() {
  const Nesting nesting(*this);
  const size_t enclosing = common_tables_.size();
  std::vector<Source> with = TakeWith();
  const bool starts_with_parenthesis = At("(");
  Query query = TakeSetOperations();
  // The clauses of a query in parentheses apply before those that follow it.
  if (starts_with_parenthesis && (query.limit || !query.order_by.empty() || !query.with.empty())) {
    query = SelectAllFrom(std::move(query));
  }
  query.with = std::move(with);
  TakeOrderAndLimit(&query);
  common_tables_.resize(enclosing);
  return query;
}

std::vector<Source> Parser::TakeWith() {
  std::vector<Source> definitions;
  if (!Try("WITH")) return definitions;
  do {
    Source& definition = definitions.emplace_back(Source{Source::Kind::kSubquery});
    definition.name.offset = offset();
    definition.alias = TakeIdentifier("a name for the subquery");
    if (At("(")) definition.columns = TakeIdentifiers();
    Expect("AS");
    Expect("(");
    definition.query = std::make_shared<Query>(TakeQuery());
    Expect(")");
    definition.uses = std::make_shared<int>(0);
    common_tables_.push_back(definition);
  } while (Try(","));
  return definitions;
}

// In Hive, INTERSECT binds no tighter than UNION.
Query Parser::TakeSetOperations() {
  Nesting nesting(*this);
  Query left = TakeQueryTerm();
  for (std::string previous; true;) {
    const size_t start = offset();
    std::string name(TryOneOf({"UNION", "INTERSECT", "EXCEPT", "MINUS"}));
    if (name.empty()) return left;
    if (name == "MINUS") name = "EXCEPT";
    if (TryOneOf({"ALL", "DISTINCT"}) == "ALL") name += " ALL";
    if (name != std::exchange(previous, name)) {
      nesting.Deepen();
      Query operation{.kind = Query::Kind::kSetOperation, .offset = start, .set_operator = name};
      operation.inputs.push_back(std::move(left));
      left = std::move(operation);
    }
    if (!name.starts_with("UNION") && left.inputs.size() > kMaxHeight) {
      Fail(start,
           fmt::format("more than {} {}s follow each other; store a part of the result in a table",
                       kMaxHeight,
                       name));
    }
    left.inputs.push_back(TakeQueryTerm());
  }
}

Query Parser::TakeQueryTerm() {
  if (Try("(")) {
    Query query = TakeQuery();
    Expect(")");
    return query;
  }
  if (++sources_ > kMaxSources) Fail(offset(), kTooManySources);
  if (Try("FROM")) {
    const Source from = TakeFrom();
    return TakeSelect(&from);
  }
  Query values{.kind = Query::Kind::kValues, .offset = offset()};
  if (!Try("VALUES")) return TakeSelect(nullptr);
  do {
    if (At(")", 1)) Fail(offset(), "a row of VALUES needs at least one value");
    values.rows.push_back(TakeArguments());
  } while (Try(","));
  return values;
}

Query Parser::TakeSelect(const Source* leading_from) {
  Query query{.offset = offset()};
  Expect("SELECT");
  query.distinct = TryOneOf({"DISTINCT", "ALL"}) == "DISTINCT";
  if (At("TRANSFORM") && At("(", 1))
    Fail(offset(),
         "TRANSFORM runs no script; use the functions of SHOW FUNCTIONS, or Python",
         ErrorReason::kNotSupported);
  std::vector<ItemText> texts;
  do {
    const size_t start = offset();
    SelectItem& item = query.items.emplace_back(SelectItem{TakeExpression()});
    texts.push_back({start, offset(), PositionOf(item.value).has_value()});
    has_star_ |= item.value.kind == Expression::Kind::kStar;
    if (At("(", 1) && Try("AS")) {
      item.aliases = TakeIdentifiers();
    } else if (std::string alias = TakeAlias(); !alias.empty()) {
      item.aliases = {std::move(alias)};
    }
  } while (Try(","));
  if (leading_from != nullptr) {
    query.from = *leading_from;
  } else if (Try("FROM")) {
    query.from = TakeFrom();
  }
  if (Try("WHERE")) query.where = TakeExpression();
  if (Try("GROUP BY")) TakeGroupBy(&query);
  if (query.from && query.from->repetition && !query.where && !query.group_by.empty())
    query.from->repetition->is_summarized = true;
  NotePositionalKeys(query.group_by, texts);
  NotePositionalKeys(query.set_keys, texts);
  if (Try("HAVING")) query.having = TakeExpression();
  for (bool more = Try("WINDOW"); more; more = Try(",")) {
    const std::string name = TakeIdentifier("a window");
    Expect("AS");
    query.windows.emplace_back(TakeWindow()).name = name;
  }
  if (Try("QUALIFY")) query.qualify = TakeExpression();
  return query;
}

void Parser::TakeGroupBy(Query* query) {
  const size_t start = offset();
  std::string_view kind = At("(", 1) ? TryOneOf({"ROLLUP", "CUBE"}) : "";
  if (!kind.empty()) {
    query->group_by = TakeArguments();
  } else if (!At("GROUPING SETS")) {
    query->group_by = TakeExpressions();
    kind = TryOneOf({"WITH ROLLUP", "WITH CUBE"});
  }
  for (const Expression& key : query->group_by) RefuseParameterAsKey(*this, key);
  if (kind.ends_with("ROLLUP") && query->group_by.size() > kMaxRollupKeys) {
    Fail(start, "ROLLUP takes at most 64 keys; list the GROUPING SETS that you need");
  } else if (kind.ends_with("ROLLUP")) {
    query->grouping_sets = RollupSets(query->group_by.size());
  } else if (kind.ends_with("CUBE") && query->group_by.size() > kMaxCubeKeys) {
    Fail(start, "CUBE takes at most 12 keys; list the GROUPING SETS that you need");
  } else if (kind.ends_with("CUBE")) {
    query->grouping_sets = CubeSets(query->group_by.size());
  } else if (Try("GROUPING SETS")) {
    Expect("(");
    do {
      GroupingSet& set = query->grouping_sets.emplace_back();
      for (Expression& key : At("(") ? TakeArguments() : std::vector{TakeExpression()}) {
        RefuseParameterAsKey(*this, key);
        set.push_back(query->group_by.size() + query->set_keys.size());
        query->set_keys.push_back(std::move(key));
      }
    } while (Try(","));
    Expect(")");
  }
}

void Parser::NotePositionalKeys(const std::vector<Expression>& keys,
                                const std::vector<ItemText>& items) {
  for (const Expression& key : keys) {
    const size_t position = PositionOf(key).value_or(0);
    if (position >= 1 && position <= items.size())
      positional_keys_[key.offset] = items[position - 1];
  }
}

int64_t Parser::TakeRowCount() {
  if (!At("?")) return TakeInteger("a number of rows");
  const Expression value = TakeParameter();
  const bool is_integer = value.kind == Expression::Kind::kLiteral &&
                          value.type.kind >= TypeKind::kTinyint &&
                          value.type.kind <= TypeKind::kBigint;
  int64_t count = 0;
  if (is_integer && absl::SimpleAtoi(value.text, &count) && count >= 0) return count;
  Fail(value.offset, "the parameter for a number of rows must be an integer of 0 or more");
  return 0;
}

// With one reducer, DISTRIBUTE BY has no effect and SORT BY is ORDER BY.
void Parser::TakeOrderAndLimit(Query* query) {
  if (Try("DISTRIBUTE BY")) TakeExpressions();
  if (!TryOneOf({"ORDER BY", "SORT BY", "CLUSTER BY"}).empty()) query->order_by = TakeOrderKeys();
  for (const OrderKey& key : query->order_by) RefuseParameterAsKey(*this, key.value);
  if (!Try("LIMIT")) return;
  query->limit = TakeRowCount();
  if (Try(",")) {
    query->skip = *std::exchange(query->limit, TakeRowCount());
  } else if (Try("OFFSET")) {
    query->skip = TakeRowCount();
  }
}

Source Parser::TakeFrom() {
  Nesting nesting(*this);
  Source left = TakeSource();
  for (; true; nesting.Deepen()) {
    if (At("LATERAL VIEW")) {
      left = TakeLateralView(std::move(left));
      continue;
    }
    Source join{.kind = Source::Kind::kJoin, .name = {.offset = offset()}};
    const std::optional<JoinKind> kind = TakeJoinKind();
    if (!kind) return left;
    join.join = *kind;
    join.inputs.push_back(std::move(left));
    join.inputs.push_back(TakeSource());
    if (Try("ON")) {
      join.expression = TakeExpression();
    } else if (Try("USING")) {
      join.columns = TakeIdentifiers();
    }
    left = std::move(join);
  }
}

std::optional<JoinKind> Parser::TakeJoinKind() {
  constexpr std::pair<std::string_view, JoinKind> kJoins[] = {
      {",", JoinKind::kInner},
      {"JOIN", JoinKind::kInner},
      {"INNER JOIN", JoinKind::kInner},
      {"CROSS JOIN", JoinKind::kInner},
      {"LEFT JOIN", JoinKind::kLeft},
      {"LEFT OUTER JOIN", JoinKind::kLeft},
      {"RIGHT JOIN", JoinKind::kRight},
      {"RIGHT OUTER JOIN", JoinKind::kRight},
      {"FULL JOIN", JoinKind::kFull},
      {"FULL OUTER JOIN", JoinKind::kFull},
      {"LEFT SEMI JOIN", JoinKind::kSemi},
      {"LEFT ANTI JOIN", JoinKind::kAnti}};
  for (const auto& [phrase, kind] : kJoins) {
    if (Try(phrase)) return kind;
  }
  return std::nullopt;
}

Source Parser::TakeSource() {
  Source source{.name = {.offset = offset()}, .with_file_name = names_files_};
  if (At("TABLE_CHANGES") && At("(", 1)) {
    TakeTableChanges(&source);
  } else if (!Try("(")) {
    if (++sources_ > kMaxSources) Fail(offset(), kTooManySources);
    source.name = TakeName();
    const auto definition = std::ranges::find(
        common_tables_.rbegin(), common_tables_.rend(), source.name.table, &Source::alias);
    if (source.name.database.empty()) {
      if (definition != common_tables_.rend()) {
        ++*definition->uses;
      } else {
        unqualified_tables_.push_back(source.name.offset);
      }
    }
    source.past = TakeAsOf();
    if (At("TABLESAMPLE")) source.sample = std::make_shared<Sample>(TakeSample());
  } else if (AtQuery()) {
    TakeSubquery(&source);
    Expect(")");
  } else {
    source = TakeFrom();
    Expect(")");
    return source;
  }
  source.alias = TakeAlias();
  if (At("TABLESAMPLE"))
    Fail(offset(), "TABLESAMPLE follows the name of a table, before its alias");
  if (source.query != nullptr && At("(")) source.columns = TakeIdentifiers();
  return source;
}

void Parser::TakeSubquery(Source* source) {
  // Each level of nesting keeps a copy of its text.
  constexpr size_t kMaxComparedStatementBytes = 256 << 10;
  const size_t start = offset();
  const size_t parameters = parameters_taken_;
  source->kind = Source::Kind::kSubquery;
  source->query = std::make_shared<Query>(TakeQuery());
  // A parameter or a WITH name could give the same text another meaning.
  if (source->query->group_by.empty() || parameters_taken_ != parameters ||
      !common_tables_.empty() || text_.size() > kMaxComparedStatementBytes)
    return;
  std::shared_ptr<Repetition>& repetition = repetitions_[tokens_.TextSince(start)];
  if (!repetition) repetition = std::make_shared<Repetition>();
  ++repetition->count;
  source->repetition = repetition;
}

std::shared_ptr<const Past> Parser::TakeAsOf() {
  // Hive's words, Trino's and Spark's.
  const std::string_view words = TryOneOf({"FOR SYSTEM_VERSION AS OF",
                                           "FOR SYSTEM_TIME AS OF",
                                           "FOR VERSION AS OF",
                                           "FOR TIMESTAMP AS OF",
                                           "VERSION AS OF",
                                           "TIMESTAMP AS OF"});
  if (words.empty()) return nullptr;
  return std::make_shared<Past>(
      Past{words.ends_with("VERSION AS OF") ? Past::Kind::kVersion : Past::Kind::kTime,
           {TakeExpression()}});
}

void Parser::TakeTableChanges(Source* source) {
  Expect("TABLE_CHANGES");
  Expect("(");
  const size_t start = offset();
  const std::string text = TakeString("the name of a table in quotes");
  Parser inner(text);
  source->name = inner.TakeName();
  source->name.offset = start;
  if (!inner.Finish().ok()) Fail(start, "expected 'TABLE' or 'DATABASE.TABLE'");
  if (source->name.database.empty()) unqualified_tables_.push_back(start + 1);
  Past changes{Past::Kind::kChanges};
  if (Try(",")) changes.points = TakeExpressions();
  if (changes.points.size() != 2)
    Fail(start,
         "table_changes takes a table, the version before the changes, and their last version");
  Expect(")");
  source->past = std::make_shared<Past>(std::move(changes));
}

Sample Parser::TakeSample() {
  Sample sample{.offset = offset()};
  Expect("TABLESAMPLE");
  Expect("(");
  const size_t start = offset();
  if (Try("BUCKET")) {
    sample.number = TakeInteger("the number of a bucket");
    Expect("OUT OF");
    sample.buckets = TakeInteger("the number of buckets");
    if (sample.number < 1 || sample.number > sample.buckets || sample.buckets > INT32_MAX)
      Fail(start, "expected BUCKET x OUT OF y, with x from 1 to y");
    if (Try("ON")) sample.keys = TakeExpressions();
  } else if (At("ROWS", 1)) {
    sample.kind = Sample::Kind::kRows;
    sample.number = TakeInteger("a number of rows");
    Expect("ROWS");
  } else {
    sample.kind = Sample::Kind::kPercent;
    const std::string number = ddl::TakeTextUntil(tokens_, {"PERCENT"});
    if (!Try("PERCENT") || !absl::SimpleAtod(number, &sample.percent) ||
        !(sample.percent >= 0 && sample.percent <= 100))
      Fail(start, "expected BUCKET x OUT OF y, n ROWS, or 0 to 100 PERCENT");
  }
  Expect(")");
  return sample;
}

Source Parser::TakeLateralView(Source input) {
  Source view{.kind = Source::Kind::kLateralView, .name = {.offset = offset()}};
  view.inputs.push_back(std::move(input));
  Expect("LATERAL VIEW");
  if (Try("OUTER")) view.join = JoinKind::kLeft;
  view.expression = TakeNameOrCall();
  if (!AtIdentifier()) Expected("a name for the lateral view");
  view.alias = TakeIdentifier("a name for the lateral view");
  for (bool more = Try("AS"); more; more = Try(",")) {
    view.columns.push_back(TakeIdentifier("a column name"));
  }
  return view;
}

}  // namespace skep::sql
