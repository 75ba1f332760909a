#include "client/ddl/token_stream.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <span>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::ddl {
namespace {

// A form of another SQL dialect, or a common mistake. It is looked for only after an error.
struct Slip {
  std::string_view statements;  // the words with which they begin
  // Tokens, with `^` before the unexpected one. `_` is any token, and a quote is a string in it.
  std::string_view pattern;
  std::string_view advice;
};

constexpr std::string_view kAnyStatement =
    "SELECT WITH FROM INSERT UPDATE DELETE MERGE CREATE ALTER DROP EXPLAIN";
constexpr std::string_view kDefinition = "CREATE ALTER";
constexpr std::string_view kUseLimit = "write LIMIT n at the end of the query";
constexpr std::string_view kUseLower = "write lower(text) LIKE lower(pattern)";
constexpr std::string_view kUseUpsert = "to insert or update by a key, use MERGE INTO";
constexpr std::string_view kUseMerge = "to change rows according to another table, use MERGE INTO";
constexpr std::string_view kNoCounter =
    "no column numbers its rows, so insert uuid() or row_number() OVER ()";
constexpr std::string_view kNoIndex =
    "there are no indexes, so partition the table, or sort it with the property skep.cluster.by";

constexpr Slip kSlips[] = {
    {"ALTER", "COLUMNS ^", "put the columns in parentheses, as in (name type, name type)"},
    {"ALTER", "ADD COLUMN ^ (", "write ADD COLUMNS (name type, name type)"},
    {"ALTER", "^ , ADD", "write ADD COLUMNS (name type, name type)"},
    {"CREATE", "CREATE ^ OR REPLACE", "run DROP TABLE IF EXISTS first, or use INSERT OVERWRITE"},
    {"CREATE", "CREATE ^ INDEX", kNoIndex},
    {"CREATE", "CREATE ^ UNIQUE INDEX", kNoIndex},
    {"CREATE", "^ PARTITION BY", "write PARTITIONED BY (name type)"},
    {"CREATE",
     "PARTITIONED BY ( _ ^",
     "give a partition column its type here, and leave it out of the column list"},
    {"CREATE", "^ USING", "write STORED AS ORC, or another format"},
    {"CREATE", "^ WITH (", "write STORED AS ORC and TBLPROPERTIES ('name' = 'value')"},
    {"CREATE",
     "STORED AS ^ CSV",
     "write ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' STORED AS TEXTFILE"},
    {kDefinition, "^ AUTO_INCREMENT", kNoCounter},
    {kDefinition, "^ AUTOINCREMENT", kNoCounter},
    {kAnyStatement, "^ WITH TIME ZONE", "write timestamp with local time zone"},
    {kAnyStatement, "^ WITHOUT TIME ZONE", "write only timestamp"},
    {kAnyStatement, "^ [", "write array<int> for a type, and array(1, 2) for a value"},
    {kAnyStatement, "^ % S", "write ? for a parameter"},
    {kAnyStatement, "^ : :", "write CAST(value AS type)"},
    {kAnyStatement, ", ^ )", "remove the comma before it"},
    {kAnyStatement, ", ^ FROM", "remove the comma before it"},
    {kAnyStatement, "^ \"", "double quotes make a string, so put a name in backquotes"},
    {kAnyStatement, "FROM ^ '", "to query a file, first load it with `skepctl ingest`"},
    {kAnyStatement, "FORM ^", "write FROM instead of FORM"},
    {kAnyStatement, "SELECT TOP ^", kUseLimit},
    {kAnyStatement, "^ FETCH", kUseLimit},
    {kAnyStatement, "FETCH ^", kUseLimit},
    {kAnyStatement, "^ ILIKE", kUseLower},
    {kAnyStatement, "ILIKE ^", kUseLower},
    {kAnyStatement, "^ RETURNING", "to see the rows, run a SELECT afterwards"},
    {"INSERT", "INSERT ^ OR", kUseUpsert},
    {"INSERT", "^ ON CONFLICT", kUseUpsert},
    {"INSERT", "^ ON DUPLICATE", kUseUpsert},
    {"UPDATE", "^ FROM", kUseMerge},
    {"UPDATE DELETE", "^ JOIN", kUseMerge},
    {"DELETE", "^ USING", kUseMerge},
    {"MERGE", "SET ^ *", "name each column, as in SET a = source.a"},
    {"MERGE", "INSERT ^ *", "name each value, as in INSERT VALUES (source.a, source.b)"},
};

// Returns an empty text if the error at tokens[at] is none of kSlips.
std::string_view AdviceForSlip(std::string_view source, std::span<const Token> tokens, size_t at) {
  const auto matches = [source](std::string_view part, const Token& token) {
    if (token.kind == TokenKind::kEnd) return false;
    return part == "_" || token.IsWord(part) ||
           (token.kind != TokenKind::kWord && source.substr(token.offset).starts_with(part));
  };
  const auto begins = [&](std::string_view word) { return tokens.front().IsWord(word); };
  for (const Slip& slip : kSlips) {
    std::vector<std::string_view> parts = SplitText(slip.pattern, ' ');
    const auto mark = std::ranges::find(parts, "^");
    const auto before = static_cast<size_t>(mark - parts.begin());
    parts.erase(mark);
    if (before > at || at - before + parts.size() > tokens.size()) continue;
    if (std::ranges::any_of(SplitText(slip.statements, ' '), begins) &&
        std::ranges::equal(parts, tokens.subspan(at - before, parts.size()), matches))
      return slip.advice;
  }
  return {};
}

}  // namespace

const Token& TokenStream::Peek(size_t ahead) const {
  return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
}

Token TokenStream::Take() {
  Token token = Peek();
  if (at_ + 1 < tokens_.size()) ++at_;
  return token;
}

void TokenStream::Abandon() {
  at_ = tokens_.size() - 1;
  abandoned_ = true;
}

std::string TokenStream::TextSince(size_t offset) const {
  std::string text;
  for (auto token = std::ranges::lower_bound(tokens_, offset, {}, &Token::offset);
       token != tokens_.end() && token->offset < Peek().offset;
       ++token) {
    const std::string_view part = source_.substr(token->offset, token[1].offset - token->offset);
    const std::string_view trimmed = TrimBlanks(part);
    text.append(trimmed).append(trimmed.size() < part.size() ? "\n" : "");
  }
  return text;
}

bool TokenStream::TryWords(std::initializer_list<std::string_view> words) {
  size_t ahead = 0;
  for (std::string_view word : words) {
    if (!Peek(ahead++).IsWord(word)) return false;
  }
  at_ += words.size();
  return true;
}

bool TokenStream::TrySymbol(char symbol) {
  if (!Peek().IsSymbol(symbol)) return false;
  ++at_;
  return true;
}

absl::Status TokenStream::ExpectWords(std::initializer_list<std::string_view> words) {
  for (std::string_view word : words) {
    if (!Peek().IsWord(word)) return Expected(word);
    ++at_;
  }
  return absl::OkStatus();
}

absl::Status TokenStream::ExpectSymbol(char symbol) {
  if (TrySymbol(symbol)) return absl::OkStatus();
  return Expected(std::string("'") + symbol + "'");
}

absl::StatusOr<std::string> TokenStream::ExpectName(std::string_view what) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, ExpectNameAsWritten(what));
  return AsciiLower(name);
}

absl::StatusOr<std::string> TokenStream::ExpectNameAsWritten(std::string_view what) {
  const Token& token = Peek();
  if (token.kind != TokenKind::kWord && token.kind != TokenKind::kQuotedName) return Expected(what);
  if (token.text.empty()) {
    return Error(ErrorReason::kInvalidRequest, token, std::string(what) + " is empty");
  }
  return Take().text;
}

absl::StatusOr<std::string> TokenStream::ExpectString(std::string_view what) {
  if (Peek().kind != TokenKind::kString) return Expected(what);
  return Take().text;
}

absl::StatusOr<int> TokenStream::ExpectNumber(std::string_view what) {
  if (Peek().kind != TokenKind::kNumber) return Expected(what);
  std::optional<int64_t> value = ParseInt64(Peek().text);
  if (!value.has_value() || *value > std::numeric_limits<int>::max()) {
    return Error(ErrorReason::kInvalidRequest, Peek(), Peek().Shown() + " is too large");
  }
  Take();
  return static_cast<int>(*value);
}

absl::Status TokenStream::Expected(std::string_view what) const {
  std::string message = "expected " + std::string(what) + ", found " + Peek().Shown();
  const std::string_view advice = abandoned_ ? "" : AdviceForSlip(source_, tokens_, at_);
  if (!advice.empty()) message.append("; ").append(advice);
  return Error(ErrorReason::kInvalidRequest, Peek(), message);
}

absl::Status TokenStream::Error(ErrorReason reason, const Token& at, std::string_view what) const {
  return abandoned_ ? MakeError(reason, what) : ErrorAt(reason, source_, at.offset, what);
}

}  // namespace skep::ddl
