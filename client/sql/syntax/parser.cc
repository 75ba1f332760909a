#include "client/sql/syntax/parser.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/syntax/limits.h"
#include "client/sql/syntax/text_scanner.h"
#include "storage/base/charset.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::sql {
namespace {

// Words that are neither a column nor an alias unless they are quoted.
constexpr std::string_view kReservedWords[] = {
    "ALL",      "AND",        "AS",      "BETWEEN",   "BY",          "CASE",   "CLUSTER",
    "CROSS",    "ELSE",       "END",     "EXCEPT",    "FROM",        "FULL",   "GROUP",
    "DISTINCT", "DISTRIBUTE", "HAVING",  "IN",        "INNER",       "INSERT", "INTO",
    "IS",       "INTERSECT",  "JOIN",    "LEFT",      "LIKE",        "LIMIT",  "MINUS",
    "NOT",      "LATERAL",    "NATURAL", "ON",        "OR",          "ORDER",  "OUTER",
    "QUALIFY",  "RIGHT",      "SELECT",  "SET",       "TABLESAMPLE", "THEN",   "UNION",
    "USING",    "VALUES",     "WHEN",    "PARTITION", "WHERE",       "WINDOW", "WITH"};

absl::StatusOr<std::vector<ddl::Token>> CheckedTokens(std::string_view text) {
  const auto error_at = [text](size_t offset, std::string_view message) {
    return ddl::ErrorAt(ErrorReason::kInvalidRequest, text, offset, message);
  };
  if (text.size() > kMaxStatementBytes) return error_at(0, kTooLong);
  // The value of SET is any text.
  const size_t end = FirstWord(text) == "set" ? text.find('=', StatementStart(text)) : text.npos;
  if (IsValidUtf8(text)) return ddl::Tokenize(text.substr(0, end), kMaxTokens);
  const auto lines = SplitText(text, '\n');
  const std::string_view line = *std::ranges::find_if_not(lines, IsValidUtf8);
  return error_at(line.data() - text.data(),
                  std::string(DetectUtf16(text) != nullptr ? "this line is in UTF-16, and so"
                                                           : "this line is") +
                      " not valid UTF-8; save the script as UTF-8");
}

std::vector<ddl::Token> TokensOf(std::string_view text, absl::Status* status) {
  absl::StatusOr<std::vector<ddl::Token>> tokens = CheckedTokens(text);
  *status = tokens.status();
  return tokens.ok() ? *std::move(tokens) : std::vector<ddl::Token>(1);
}

// Returns the first part of `text` like 2024-01-31, 2024-01 or 1/5/2024, unless it is in quotes.
// "2024-1" is taken for a subtraction.
std::string_view FindUnquotedDate(std::string_view text) {
  TextScanner scanner;
  for (size_t at = 0; at < text.size();) {
    const std::string_view rest = text.substr(at);
    size_t end = 0;
    size_t parts = 0;
    size_t long_parts = 0;
    while (scanner.outside() && end < rest.size() && absl::ascii_isdigit(rest[end])) {
      const size_t begin = end;
      end = std::min(rest.find_first_not_of("0123456789", end), rest.size());
      ++parts;
      long_parts += end - begin > 1 ? 1 : 0;
      if (end + 1 < rest.size() && (rest[end] == '-' || rest[end] == '/') &&
          absl::ascii_isdigit(rest[end + 1]))
        ++end;
    }
    if (parts > 2 || long_parts > 1) return rest.substr(0, end);
    at += end > 0 ? end : scanner.Step(rest);
  }
  return {};
}

}  // namespace

Parser::Parser(std::string_view text, std::span<const Expression> parameters)
    : text_(text), parameters_(parameters), tokens_(text, TokensOf(text, &status_)) {
  for (size_t i = 0; !names_files_ && tokens_.Peek(i).kind != ddl::TokenKind::kEnd; ++i)
    names_files_ = AsciiEqualsIgnoreCase(tokens_.Peek(i).text, kFileNameColumn);
}

Parser::Nesting::Nesting(Parser& parser, int levels)
    : parser_(parser),
      outer_depth_(parser.depth_),
      outer_height_(std::exchange(parser.height_, parser.depth_)) {
  if (levels > 0) Deepen();
}

Parser::Nesting::~Nesting() {
  parser_.depth_ = outer_depth_;
  parser_.height_ = std::max(parser_.height_, outer_height_);
}

void Parser::Nesting::Deepen() {
  ++parser_.height_;
  if (++parser_.depth_ <= kMaxNesting && parser_.height_ <= kMaxHeight) return;
  parser_.Fail(parser_.offset(),
               fmt::format("operators or subqueries are nested more than {} deep; split the "
                           "statement",
                           kMaxNesting));
}

absl::Status Parser::Finish() {
  Try(";");
  if (!AtEnd()) Expected("the end of the statement");
  if (parameters_taken_ < parameters_.size()) {
    Fail(offset(),
         fmt::format("the statement takes {} of the {} parameters; write one ? for each",
                     parameters_taken_,
                     parameters_.size()));
  }
  return status_;
}

absl::Status Parser::ErrorAt(size_t offset, std::string_view message, ErrorReason reason) const {
  return ddl::ErrorAt(reason, text_, offset, message);
}

void Parser::Fail(size_t offset, std::string_view message, ErrorReason reason) {
  if (status_.ok()) Check(ErrorAt(offset, message, reason));
}

void Parser::Check(const absl::Status& status) {
  if (status.ok()) return;
  status_.Update(status);
  tokens_.Abandon();
}

size_t Parser::Match(std::string_view phrase, size_t ahead) const {
  const ddl::Token& first = tokens_.Peek(ahead);
  if (!absl::ascii_isalpha(phrase[0])) {
    const bool matches =
        first.kind == ddl::TokenKind::kSymbol && text_.substr(first.offset).starts_with(phrase);
    return matches ? phrase.size() : 0;
  }
  const size_t space = phrase.find(' ');
  if (!first.IsWord(phrase.substr(0, space))) return 0;
  if (space == std::string_view::npos) return 1;
  const size_t rest = Match(phrase.substr(space + 1), ahead + 1);
  return rest > 0 ? rest + 1 : 0;
}

bool Parser::Try(std::string_view phrase) {
  const size_t count = Match(phrase, 0);
  for (size_t i = 0; i < count; ++i) tokens_.Take();
  return count > 0;
}

std::string_view Parser::TryOneOf(std::initializer_list<std::string_view> phrases) {
  for (const std::string_view phrase : phrases) {
    if (Try(phrase)) return phrase;
  }
  return {};
}

void Parser::Expect(std::string_view phrase) {
  if (Try(phrase)) return;
  Expected(absl::ascii_isalpha(phrase[0]) ? std::string(phrase) : "'" + std::string(phrase) + "'");
}

bool Parser::AtIdentifier() const {
  const ddl::Token& token = tokens_.Peek();
  if (token.kind == ddl::TokenKind::kQuotedName) return true;
  return token.kind == ddl::TokenKind::kWord && !At("SORT BY") &&
         std::ranges::none_of(kReservedWords,
                              [&](std::string_view word) { return token.IsWord(word); });
}

std::string Parser::TakeAlias() {
  if ((At("BEGIN") || At("COMMIT") || At("ROLLBACK")) &&
      text_.find('\n', text_.find_last_not_of(" \t\r\n", offset() - 1)) < offset())
    Fail(offset(), "end the statement before this one with a semicolon, or put AS before an alias");
  return Try("AS") || AtIdentifier() ? TakeIdentifier("an alias") : "";
}

int64_t Parser::TakeInteger(std::string_view what) {
  const ddl::Token& token = tokens_.Peek();
  const std::optional<int64_t> value = ParseInt64(token.text);
  if (token.kind != ddl::TokenKind::kNumber || !value) {
    Expected(what);
    return 0;
  }
  tokens_.Take();
  return *value;
}

Name Parser::TakeName() {
  Name name{.offset = offset()};
  if (!AtIdentifier()) Expected("a table name");
  name.table = TakeIdentifier("a table name");
  if (Try(".")) name.database = std::exchange(name.table, TakeIdentifier("a table name"));
  return name;
}

std::vector<std::string> Parser::TakeIdentifiers() {
  return Transformed(TakeColumnNames(), &Expression::text);
}

std::vector<Expression> Parser::TakeColumnNames() {
  std::vector<Expression> names;
  Expect("(");
  do {
    names.push_back({Expression::Kind::kName, offset(), TakeIdentifier("a column name")});
  } while (Try(","));
  Expect(")");
  return names;
}

std::vector<PartitionTerm> Parser::TakePartition() {
  std::vector<PartitionTerm> terms;
  if (!Try("PARTITION")) return terms;
  Expect("(");
  do {
    PartitionTerm& term = terms.emplace_back();
    term.column = {Expression::Kind::kName, offset(), TakeIdentifier("a partition column")};
    term.comparison = Try("==") ? "=" : TryOneOf({"=", "<=", "<>", "!=", ">=", "<", ">"});
    if (term.comparison.empty()) continue;
    const size_t start = offset();
    term.value = TakeExpression();
    const std::string_view date = FindUnquotedDate(text_.substr(start, offset() - start));
    if (date.empty()) continue;
    Fail(date.data() - text_.data(),
         fmt::format("{0} would be computed as a number; write '{0}' in quotes, or put spaces "
                     "around the operators",
                     date));
  } while (Try(","));
  Expect(")");
  return terms;
}

std::vector<PartitionTerm> Parser::TakePartitionFilter() {
  std::vector<PartitionTerm> terms = TakePartition();
  for (const PartitionTerm& term : terms) {
    if (term.comparison.empty())
      Fail(term.column.offset, "`" + term.column.text + "` needs a value");
  }
  return terms;
}

}  // namespace skep::sql
