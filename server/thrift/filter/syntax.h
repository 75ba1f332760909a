#pragma once

// The text of a filter as a tree, before its keys have a meaning. The grammar is that of Hive's
// PartitionFilter.g4, and also takes `key IN (...)` without parentheses around the key.

#include <cstddef>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "server/thrift/filter/comparison.h"

namespace skep::thrift::filter {

// Its text points into the filter, and has no quotes. As in Hive, a backslash keeps a quote from
// ending a string, and stays in the text.
struct Token {
  enum class Kind { kEnd, kSymbol, kWord, kQuotedName, kString, kInteger };

  Kind kind = Kind::kEnd;  // a date or timestamp is a kString, even without quotes
  std::string_view text;
  size_t offset = 0;
};

// BETWEEN and IN are spelled out as comparisons, and the key is always on the left.
struct Syntax {
  enum class Kind { kAnd, kOr, kCompare, kLike };

  Kind kind = Kind::kAnd;
  std::vector<Syntax> children;  // kAnd, kOr
  Token key;
  Comparison comparison = Comparison::kEqual;
  Token value;
};

// `text` must outlive the result. Blank text gives a kAnd without children.
// Errors: kInvalidRequest, also for more than 1,000 levels or 100,000 comparisons.
absl::StatusOr<Syntax> ParseSyntax(std::string_view text);

// A kInvalidRequest that names the token, its position (from 1) and the problem.
absl::Status FilterError(const Token& token, std::string_view problem);

}  // namespace skep::thrift::filter
