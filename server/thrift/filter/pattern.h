#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace skep::thrift::filter {

// The right side of LIKE. Hive's metastore hands it to its database, so it has wildcards, but no
// other part of a regular expression. A backslash makes a wildcard stand for itself.
// Immutable, thread-safe.
class Pattern {
 public:
  Pattern() = default;

  // `%` is any text and `_` one character. Clients made for Hive 2, such as Spark 3, write `.*`:
  // a pattern that contains it may also use `.` for one character.
  static Pattern ForPartitions(std::string_view text);
  // `.*` is any text and `.` one character. A leading `(?i)` ignores the case of ASCII letters.
  static Pattern ForTables(std::string_view text);

  // Whether all of `text` matches. The cost is at most the product of the two lengths.
  bool Matches(std::string_view text) const;

 private:
  enum class Kind : char { kByte, kOneCharacter, kAnyText };
  struct Element {
    Kind kind = Kind::kByte;
    char byte = 0;
  };

  Pattern(std::string_view text, std::string_view wildcards);

  std::vector<Element> elements_;
  bool ignore_case_ = false;
};

}  // namespace skep::thrift::filter
