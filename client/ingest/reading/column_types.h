#pragma once

// What the values of an input show about the types and conventions of its columns. Pure.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/reading/conventions.h"
#include "client/ingest/reading/reading.h"
#include "storage/format/text/json_value.h"
#include "storage/format/value_text.h"
#include "storage/model/hive_type.h"

namespace skep::ingest {

// Whether any text can be a value of the type.
inline bool IsTextType(const HiveType& type) {
  return format::IsCharacterType(type) || type.kind == TypeKind::kBinary;
}

inline bool IsTimeType(const HiveType& type) {
  return type.kind >= TypeKind::kDate && type.kind <= TypeKind::kTimestampLocalTz;
}

// Whether it is a number, a time or a boolean, rather than a name.
bool LooksLikeValue(std::string_view text);

// Whether `text` comes back as it was meant from a column of numbers or booleans, unlike 007 or
// 5E2.
bool Survives(std::string_view text, DecimalMark mark, const HiveType& type);

// What the values of one column allow. Equal states stay equal after a value that shows nothing
// new.
class ValueEvidence {
 public:
  void Add(std::string_view text);  // not NULL
  void Add(const format::JsonValue& value);
  // Before the values of a delimited file.
  void Begin(const Reading& reading, DecimalMark given);
  void Impose(DecimalMark mark) {
    numbers_[mark == DecimalMark::kPoint].impossible |= mark != DecimalMark::kDetect;
  }

  // The narrowest of boolean, bigint, double, decimal, date, timestamp and string that keeps all
  // values.
  HiveType Type() const;
  Convention Shown() const;
  // Whether the values are numbers only if their commas are decimal marks, and could be lists.
  bool MayBeLists() const;

  friend bool operator==(const ValueEvidence&, const ValueEvidence&) = default;

 private:
  enum Fact : uint32_t {
    kNotBoolean = 1,
    kBoolean = 1 << 1,
    kDigits = 1 << 2,  // a number other than NaN and the infinities
    kCode = 1 << 3,
    kBareExponent = 1 << 4,  // 5e2
    kRounded = 1 << 5,       // 9.91214E+15
    kFraction = 1 << 6,      // other than in those two
    kGrouped = 1 << 7,       // by spaces or by several points, as in phone numbers and addresses
    kComma = 1 << 8,
    kCommaAndPoint = 1 << 9,
    kCommasAreText = 1 << 10,
    kNotDayFirst = 1 << 11,
    kNotMonthFirst = 1 << 12,
    kTime = 1 << 13,
    kClock = 1 << 14,
    kCommasInDoubt = 1 << 15,
    kSemicolons = 1 << 16,  // the delimiters of the files
    kOtherDelimiters = 1 << 17,
  };

  // The values as numbers with one decimal mark.
  struct Numbers {
    bool impossible = false;
    bool floating = false;  // not all are written as whole numbers
    bool beyond_bigint = false;
    bool beyond_double = false;
    bool beyond_decimal = false;
    size_t digits = 10;  // at least, so that growing ids show nothing new
    size_t scale = 0;

    void Add(std::string_view number, size_t point);
    friend bool operator==(const Numbers&, const Numbers&) = default;
  };

  // Speeds up the next value, and is no part of the state.
  struct FormatHints {
    std::array<size_t, 2> by_order = {};
    friend bool operator==(const FormatHints&, const FormatHints&) { return true; }
  };

  void AddNumber(std::string_view text);
  void AddTime(std::string_view text);
  std::optional<HiveType> NumberType() const;

  uint32_t facts_ = 0;
  std::array<Numbers, 2> numbers_;  // with a point and with a comma
  FormatHints hints_;
};

// The same for a table, a column or a nested field.
struct FieldEvidence {
  std::string name;
  std::string spelling = {};  // of the first JSON key with that name
  ValueEvidence values = {};
  std::optional<HiveType> declared = {};   // by a file that has a schema
  uint8_t json_kinds = 0;                  // a bit for each JsonValue::Kind
  std::vector<FieldEvidence> fields = {};  // the members, or the element of an array
  std::map<std::string, size_t> indices = {};

  // Adds the field if there is none with that key.
  FieldEvidence& Field(const std::string& key, std::string_view field_name);
  // Errors do not name the input.
  absl::StatusOr<HiveType> Type() const;
  absl::StatusOr<std::vector<Column>> Columns() const;

  friend bool operator==(const FieldEvidence&, const FieldEvidence&) = default;
};

}  // namespace skep::ingest
