#include "server/thrift/filter/syntax.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep::thrift::filter {
namespace {

// Spark puts each AND and OR in parentheses, so a long chain of them is deep.
constexpr int kMaxSyntaxDepth = 1000;
constexpr size_t kMaxSyntaxComparisons = 100'000;
constexpr size_t kMaxFilterBytes = 4 << 20;
constexpr size_t kMaxPatternBytes = 1024;

constexpr std::array<std::pair<std::string_view, Comparison>, 8> kComparisonSymbols = {{
    {"==", Comparison::kEqual},
    {"!=", Comparison::kNotEqual},
    {"<>", Comparison::kNotEqual},
    {"<=", Comparison::kLessOrEqual},
    {">=", Comparison::kGreaterOrEqual},
    {"=", Comparison::kEqual},
    {"<", Comparison::kLess},
    {">", Comparison::kGreater},
}};

bool IsFilterLetter(char c) { return absl::ascii_isalnum(c) || c == '_'; }

// In `shape`, 0 stands for any digit.
bool StartsWithShape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(text.substr(0, shape.size()), shape, [](char c, char wanted) {
    return wanted == '0' ? absl::ascii_isdigit(c) : c == wanted;
  });
}

// `rest` is not empty, and starts with neither a blank nor a quote.
Token UnquotedToken(std::string_view rest, size_t offset) {
  for (const std::string_view shape : {"0000-00-00 00:00:00", "0000-00-00"}) {
    if (StartsWithShape(rest, shape))
      return {Token::Kind::kString, rest.substr(0, shape.size()), offset};
  }
  const size_t sign = StartsWithShape(rest, "-0") ? 1 : 0;
  size_t end = sign;
  // Names of table properties have dots.
  while (end < rest.size() && (IsFilterLetter(rest[end]) || (end > 0 && rest[end] == '.'))) ++end;
  if (end > 0) {
    const bool digits = std::ranges::all_of(rest.substr(sign, end - sign), absl::ascii_isdigit);
    return {digits ? Token::Kind::kInteger : Token::Kind::kWord, rest.substr(0, end), offset};
  }
  for (const auto& [symbol, unused] : kComparisonSymbols) {
    if (rest.starts_with(symbol)) return {Token::Kind::kSymbol, symbol, offset};
  }
  return {Token::Kind::kSymbol, rest.substr(0, 1), offset};
}

// The last token is a kEnd.
absl::StatusOr<std::vector<Token>> FilterTokens(std::string_view text) {
  std::vector<Token> tokens;
  for (size_t at = 0; (at = text.find_first_not_of(" \t\r\n", at)) != std::string_view::npos;) {
    const char quote = text[at];
    if (quote != '"' && quote != '\'' && quote != '`') {
      at += tokens.emplace_back(UnquotedToken(text.substr(at), at)).text.size();
      continue;
    }
    size_t end = at + 1;
    while (end < text.size() && text[end] != quote) end += text[end] == '\\' ? 2 : 1;
    tokens.push_back({quote == '`' ? Token::Kind::kQuotedName : Token::Kind::kString,
                      text.substr(at + 1, end - at - 1),
                      at});
    if (end >= text.size()) return FilterError(tokens.back(), "the quote is not closed");
    at = end + 1;
  }
  tokens.push_back({Token::Kind::kEnd, "", text.size()});
  return tokens;
}

Syntax JoinedSyntax(Syntax::Kind kind, std::vector<Syntax> children) {
  if (children.size() == 1) return std::move(children.front());
  Syntax joined;
  joined.kind = kind;
  joined.children = std::move(children);
  return joined;
}

class SyntaxParser {
 public:
  explicit SyntaxParser(std::vector<Token> tokens) : tokens_(std::move(tokens)) {}

  absl::StatusOr<Syntax> Whole() {
    if (Peek().kind == Token::Kind::kEnd) return Syntax();
    SKEP_ASSIGN_OR_RETURN(Syntax syntax, Alternatives(0));
    if (Peek().kind != Token::Kind::kEnd) return FilterError(Peek(), "expected AND, OR or the end");
    return syntax;
  }

 private:
  const Token& Peek(size_t ahead = 0) const {
    return tokens_[std::min(next_ + ahead, tokens_.size() - 1)];
  }

  bool Sees(std::string_view word, size_t ahead = 0) const {
    const Token& token = Peek(ahead);
    return (token.kind == Token::Kind::kWord || token.kind == Token::Kind::kSymbol) &&
           AsciiEqualsIgnoreCase(token.text, word);
  }

  bool Take(std::string_view word) {
    if (!Sees(word)) return false;
    ++next_;
    return true;
  }

  absl::Status Expect(std::string_view word) {
    return Take(word) ? absl::OkStatus() : FilterError(Peek(), fmt::format("expected {}", word));
  }

  // DATE and TIMESTAMP are keywords only before a string, so a column may have either name.
  bool SeesTypedString() const {
    return (Sees("DATE") || Sees("TIMESTAMP")) && Peek(1).kind == Token::Kind::kString;
  }

  bool SeesValue() const {
    return SeesTypedString() || Peek().kind == Token::Kind::kString ||
           Peek().kind == Token::Kind::kInteger;
  }

  absl::StatusOr<Token> Value() {
    if (!SeesValue()) return FilterError(Peek(), "expected a string, an integer or a date");
    if (SeesTypedString()) ++next_;
    return tokens_[next_++];
  }

  absl::StatusOr<Token> Key() {
    if (Peek().kind != Token::Kind::kWord && Peek().kind != Token::Kind::kQuotedName)
      return FilterError(Peek(), "expected a name");
    return tokens_[next_++];
  }

  // "(a, b, c)"
  absl::StatusOr<std::vector<Token>> List(absl::StatusOr<Token> (SyntaxParser::*item)()) {
    SKEP_RETURN_IF_ERROR(Expect("("));
    std::vector<Token> items;
    do {
      SKEP_ASSIGN_OR_RETURN(items.emplace_back(), (this->*item)());
    } while (Take(","));
    SKEP_RETURN_IF_ERROR(Expect(")"));
    return items;
  }

  absl::StatusOr<Comparison> Operator() {
    for (const auto& [symbol, comparison] : kComparisonSymbols) {
      if (Take(symbol)) return comparison;
    }
    return FilterError(Peek(), "expected a comparison operator");
  }

  absl::StatusOr<Syntax> Leaf(const Token& key, Comparison comparison, const Token& value) {
    if (++comparisons_ > kMaxSyntaxComparisons)
      return FilterError(value, fmt::format("more than {} comparisons", kMaxSyntaxComparisons));
    return Syntax{Syntax::Kind::kCompare, {}, key, comparison, value};
  }

  absl::StatusOr<Syntax> Alternatives(int depth) {
    if (depth > kMaxSyntaxDepth) return FilterError(Peek(), "parentheses are nested too deeply");
    std::vector<Syntax> alternatives;
    do {
      std::vector<Syntax> terms;
      do {
        SKEP_ASSIGN_OR_RETURN(terms.emplace_back(), Term(depth));
      } while (Take("AND"));
      alternatives.push_back(JoinedSyntax(Syntax::Kind::kAnd, std::move(terms)));
    } while (Take("OR"));
    return JoinedSyntax(Syntax::Kind::kOr, std::move(alternatives));
  }

  absl::StatusOr<Syntax> Term(int depth) {
    if (!Take("(")) return SeesValue() ? ValueFirst() : KeyFirst();
    if (Sees("STRUCT") && Sees("(", 1)) return StructIn();
    if (Sees(")", 1)) return ParenthesizedIn();
    SKEP_ASSIGN_OR_RETURN(Syntax inner, Alternatives(depth + 1));
    SKEP_RETURN_IF_ERROR(Expect(")"));
    return inner;
  }

  absl::StatusOr<Syntax> ValueFirst() {
    SKEP_ASSIGN_OR_RETURN(const Token value, Value());
    SKEP_ASSIGN_OR_RETURN(const Comparison comparison, Operator());
    SKEP_ASSIGN_OR_RETURN(const Token key, Key());
    return Leaf(key, Mirrored(comparison), value);
  }

  absl::StatusOr<Syntax> KeyFirst() {
    SKEP_ASSIGN_OR_RETURN(const Token key, Key());
    const size_t ahead = Sees("NOT") ? 1 : 0;
    if (Sees("IN", ahead)) return In(key);
    if (Sees("BETWEEN", ahead)) return Between(key);
    if (Take("LIKE")) return Like(key);
    SKEP_ASSIGN_OR_RETURN(const Comparison comparison, Operator());
    SKEP_ASSIGN_OR_RETURN(const Token value, Value());
    return Leaf(key, comparison, value);
  }

  absl::StatusOr<Syntax> Like(const Token& key) {
    if (Peek().kind != Token::Kind::kString) return FilterError(Peek(), "expected a pattern");
    if (Peek().text.size() > kMaxPatternBytes)
      return FilterError(Peek(), fmt::format("a pattern has at most {} bytes", kMaxPatternBytes));
    SKEP_ASSIGN_OR_RETURN(Syntax like, Leaf(key, Comparison::kEqual, tokens_[next_++]));
    like.kind = Syntax::Kind::kLike;
    return like;
  }

  absl::StatusOr<Syntax> Between(const Token& key) {
    const bool negated = Take("NOT");
    Take("BETWEEN");
    SKEP_ASSIGN_OR_RETURN(const Token low, Value());
    SKEP_RETURN_IF_ERROR(Expect("AND"));
    SKEP_ASSIGN_OR_RETURN(const Token high, Value());
    std::vector<Syntax> ends(2);
    SKEP_ASSIGN_OR_RETURN(
        ends[0], Leaf(key, negated ? Comparison::kLess : Comparison::kGreaterOrEqual, low));
    SKEP_ASSIGN_OR_RETURN(
        ends[1], Leaf(key, negated ? Comparison::kGreater : Comparison::kLessOrEqual, high));
    return JoinedSyntax(negated ? Syntax::Kind::kOr : Syntax::Kind::kAnd, std::move(ends));
  }

  absl::StatusOr<Syntax> ParenthesizedIn() {
    SKEP_ASSIGN_OR_RETURN(const Token key, Key());
    Take(")");
    return In(key);
  }

  // Reads "[NOT] IN", and returns how each value is compared.
  absl::StatusOr<Comparison> InOperator() {
    const bool negated = Take("NOT");
    SKEP_RETURN_IF_ERROR(Expect("IN"));
    return negated ? Comparison::kNotEqual : Comparison::kEqual;
  }

  static Syntax JoinedRows(Comparison comparison, std::vector<Syntax> rows) {
    return JoinedSyntax(comparison == Comparison::kEqual ? Syntax::Kind::kOr : Syntax::Kind::kAnd,
                        std::move(rows));
  }

  absl::StatusOr<Syntax> In(const Token& key) {
    SKEP_ASSIGN_OR_RETURN(const Comparison comparison, InOperator());
    SKEP_ASSIGN_OR_RETURN(const std::vector<Token> values, List(&SyntaxParser::Value));
    std::vector<Syntax> rows;
    for (const Token& value : values) {
      SKEP_ASSIGN_OR_RETURN(rows.emplace_back(), Leaf(key, comparison, value));
    }
    return JoinedRows(comparison, std::move(rows));
  }

  // "[CONST] STRUCT(1, 'a')"
  absl::StatusOr<Syntax> StructRow(const std::vector<Token>& keys, Comparison comparison) {
    Take("CONST");
    SKEP_RETURN_IF_ERROR(Expect("STRUCT"));
    SKEP_ASSIGN_OR_RETURN(const std::vector<Token> values, List(&SyntaxParser::Value));
    if (values.size() != keys.size())
      return FilterError(values.front(), fmt::format("expected {} values", keys.size()));
    std::vector<Syntax> fields(keys.size());
    for (size_t i = 0; i < keys.size(); ++i) {
      SKEP_ASSIGN_OR_RETURN(fields[i], Leaf(keys[i], comparison, values[i]));
    }
    return JoinedSyntax(comparison == Comparison::kEqual ? Syntax::Kind::kAnd : Syntax::Kind::kOr,
                        std::move(fields));
  }

  // "STRUCT(a, b)) [NOT] IN (row, row)"
  absl::StatusOr<Syntax> StructIn() {
    Take("STRUCT");
    SKEP_ASSIGN_OR_RETURN(const std::vector<Token> keys, List(&SyntaxParser::Key));
    SKEP_RETURN_IF_ERROR(Expect(")"));
    SKEP_ASSIGN_OR_RETURN(const Comparison comparison, InOperator());
    SKEP_RETURN_IF_ERROR(Expect("("));
    std::vector<Syntax> rows;
    do {
      SKEP_ASSIGN_OR_RETURN(rows.emplace_back(), StructRow(keys, comparison));
    } while (Take(","));
    SKEP_RETURN_IF_ERROR(Expect(")"));
    return JoinedRows(comparison, std::move(rows));
  }

  std::vector<Token> tokens_;
  size_t next_ = 0;
  size_t comparisons_ = 0;
};

}  // namespace

absl::StatusOr<Syntax> ParseSyntax(std::string_view text) {
  if (text.size() > kMaxFilterBytes) {
    return FilterError({Token::Kind::kWord, text.substr(kMaxFilterBytes), kMaxFilterBytes},
                       fmt::format("a filter has at most {} bytes", kMaxFilterBytes));
  }
  SKEP_ASSIGN_OR_RETURN(std::vector<Token> tokens, FilterTokens(text));
  return SyntaxParser(std::move(tokens)).Whole();
}

absl::Status FilterError(const Token& token, std::string_view problem) {
  const std::string position = std::to_string(token.offset + 1);
  const std::string found =
      token.kind == Token::Kind::kEnd ? "the end" : fmt::format("\"{}\"", Quoted(token.text, 60));
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("invalid filter at position {} ({}): {}", position, found, problem),
                   {{"field", "filter"}, {"position", position}});
}

}  // namespace skep::thrift::filter
