#include "client/ingest/reading/column_types.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/ingest/input_errors.h"
#include "client/ingest/reading/nulls.h"
#include "client/ingest/spellings.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

// Programs write an exponent with a sign or after a fraction, and product codes with neither.
bool HasBareExponent(std::string_view text, char letter) {
  return text.find(letter) != std::string_view::npos &&
         text.find_first_of(".,+-", 1) == std::string_view::npos;
}

// Postal codes and phone numbers.
bool IsCode(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return text.starts_with('+') ||
         (text.size() > 1 && text[0] == '0' && text[1] != '.' && text[1] != ',');
}

bool SpellsNonFinite(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return AsciiEqualsIgnoreCase(text, "nan") || AsciiEqualsIgnoreCase(text, "inf") ||
         AsciiEqualsIgnoreCase(text, "infinity");
}

// True if a normalized number reads back from a double with the same digits.
bool FitsDouble(std::string_view number) {
  const bool has_exponent = number.find('E') != std::string_view::npos;
  if (number.size() <= 15 && !has_exponent) return true;
  const std::optional<double> value = ParseDouble(number);
  if (has_exponent || !value) return value.has_value();
  const auto digits = [](std::string text) {
    text.erase(std::min(text.find('e'), text.size()));
    std::erase(text, '.');
    text.erase(text.find_last_not_of('0') + 1);
    return text.erase(0, text.find_first_not_of("-0"));
  };
  return digits(fmt::format("{}", *value)) == digits(std::string(number));
}

// For text like -12.5 the position of the point, and for -12 the size.
std::optional<size_t> PointOfPlainNumber(std::string_view text) {
  size_t point = text.size();
  for (size_t i = text.starts_with('-') ? 1 : 0; i < text.size(); ++i) {
    if (text[i] >= '0' && text[i] <= '9') continue;
    if (text[i] != '.' || point < i) return std::nullopt;
    point = i;
  }
  return !text.empty() && absl::ascii_isdigit(text.back()) ? std::optional(point) : std::nullopt;
}

}  // namespace

bool LooksLikeValue(std::string_view text) {
  ValueEvidence value;
  value.Add(text);
  return !IsTextType(value.Type()) || PointOfPlainNumber(TrimBlanks(text)) ||
         NormalizeNumber(text, DecimalMark::kPoint);
}

bool Survives(std::string_view text, DecimalMark mark, const HiveType& type) {
  text = TrimBlanks(text);
  if (type.kind == TypeKind::kBoolean) return text.size() > 3;  // true or false
  if (IsCode(text) || HasBareExponent(text, 'E')) return false;
  if (type.kind != TypeKind::kDouble)
    return type.kind == TypeKind::kFloat || !HasBareExponent(text, 'e');
  return text.size() <= 15 ||
         FitsDouble(NormalizeNumber(text, mark == DecimalMark::kComma ? mark : DecimalMark::kPoint)
                        .value_or(""));
}

// Between commas, "1,5" is more likely a list. Between tabs, spreadsheets write numbers so and
// databases write lists.
void ValueEvidence::Begin(const Reading& reading, DecimalMark given) {
  Impose(given);
  facts_ |= reading.parse.delimiter == ';' ? kSemicolons : kOtherDelimiters;
  if (given != DecimalMark::kDetect || reading.parse.delimiter == ';') return;
  if (reading.parse.delimiter == ',') facts_ |= kCommasAreText;
  if (!reading.header || !reading.has_returns || reading.from_client) facts_ |= kCommasInDoubt;
}

void ValueEvidence::Numbers::Add(std::string_view number, size_t point) {
  floating |= point < number.size();
  digits = std::max(digits, point);
  scale = std::max(scale, number.size() - std::min(point + 1, number.size()));
  if (number.size() <= 15) return;
  beyond_bigint = beyond_bigint || !ParseInt64(number);
  beyond_double = beyond_double || !FitsDouble(number);
}

void ValueEvidence::AddNumber(std::string_view text) {
  if (IsCode(text)) facts_ |= kCode;
  const std::optional<size_t> plain = PointOfPlainNumber(text);
  if (plain) {
    facts_ |= *plain < text.size() ? kDigits | kFraction : kDigits;
  } else if (SpellsNonFinite(text)) {
    for (Numbers& numbers : numbers_) numbers.floating = numbers.beyond_decimal = true;
    return;
  } else {
    const int64_t points = std::ranges::count(text, '.'), commas = std::ranges::count(text, ',');
    const bool rounded = IsRoundedWholeNumber(text) && text[text.size() - 2] == '1';
    facts_ |= rounded                      ? kRounded
              : HasBareExponent(text, 'e') ? kBareExponent
              : points == 1 || commas == 1 || text.find_first_of("eE") != std::string_view::npos
                  ? kDigits | kFraction
                  : kDigits;
    if (HasBareExponent(text, 'E')) facts_ |= kCode;
    if (points > 1 || text.find(' ') != std::string_view::npos) facts_ |= kGrouped;
    if (commas > 0) facts_ |= points > 0 ? kComma | kCommaAndPoint : kComma;
  }
  for (const DecimalMark mark : {DecimalMark::kPoint, DecimalMark::kComma}) {
    Numbers& numbers = numbers_[mark == DecimalMark::kComma];
    if (numbers.impossible) continue;
    if (plain && (mark == DecimalMark::kPoint || *plain == text.size())) {
      numbers.Add(text, *plain);
    } else if (const std::optional<std::string> number = NormalizeNumber(text, mark)) {
      numbers.Add(*number, std::min(number->find_first_of(".E"), number->size()));
      numbers.beyond_decimal |= number->find('E') != std::string::npos;
      numbers.beyond_double |= !FitsDouble(*number);
    } else {
      numbers = {.impossible = true};
    }
  }
}

void ValueEvidence::AddTime(std::string_view text) {
  facts_ |= text.size() > 10 && text.find(':') != std::string_view::npos ? kTime | kClock : kTime;
  if (ParseTimestamp(text)) return;
  if (text.find_first_not_of("0123456789") == std::string_view::npos)
    facts_ |= kNotDayFirst | kNotMonthFirst;
  for (const bool day_first : {true, false}) {
    const Fact denial = day_first ? kNotDayFirst : kNotMonthFirst;
    const DateOrder order = day_first ? DateOrder::kDayFirst : DateOrder::kMonthFirst;
    if (!(facts_ & denial) && !ParseSpelledTime(text, order, &hints_.by_order[day_first]))
      facts_ |= denial;
  }
}

void ValueEvidence::Add(std::string_view text) {
  if (!text.empty() && (text.front() <= ' ' || text.back() <= ' ')) text = TrimBlanks(text);
  if (!(facts_ & kNotBoolean))
    facts_ |= AsciiEqualsIgnoreCase(text, "true") || AsciiEqualsIgnoreCase(text, "false")
                  ? kBoolean
                  : kNotBoolean;
  if (!numbers_[0].impossible || !numbers_[1].impossible) AddNumber(text);
  if (!(facts_ & kNotDayFirst) || !(facts_ & kNotMonthFirst)) AddTime(text);
}

// A string stays one unless it holds a date, or stands for NaN or an infinity among numbers.
void ValueEvidence::Add(const format::JsonValue& value) {
  Impose(DecimalMark::kPoint);
  if (value.kind == format::JsonValue::Kind::kString) {
    facts_ |= kNotBoolean;
    if (value.text != "NaN" && value.text != "Infinity" && value.text != "-Infinity")
      Impose(DecimalMark::kComma);
  } else {
    facts_ |= kDigits | kFraction;  // JSON's numbers are no codes
    if (value.text.find('E') != std::string::npos) return Add(AsciiLower(value.text));
  }
  Add(value.text);
}

std::optional<HiveType> ValueEvidence::NumberType() const {
  // If both marks are possible, 1,234 or 1.234 may have a fraction.
  const Numbers& numbers =
      numbers_[numbers_[0].impossible || (!numbers_[0].floating && !numbers_[1].impossible)];
  const bool may_be_codes =
      (facts_ & (kBareExponent | kRounded | kGrouped)) && !(facts_ & kFraction);
  const bool are_lists =
      (facts_ & kCommasAreText) && (facts_ & kComma) && !(facts_ & kCommaAndPoint);
  if (numbers.impossible || !(facts_ & kDigits) || (facts_ & kCode) || may_be_codes || are_lists)
    return std::nullopt;
  if (!numbers.floating && !numbers.beyond_bigint) return HiveType{.kind = TypeKind::kBigint};
  if (numbers.floating && !numbers.beyond_double) return HiveType{.kind = TypeKind::kDouble};
  if (numbers.beyond_decimal || numbers.digits + numbers.scale > 38) return std::nullopt;
  return HiveType{
      .kind = TypeKind::kDecimal, .precision = 38, .scale = static_cast<int>(numbers.scale)};
}

HiveType ValueEvidence::Type() const {
  if (!(facts_ & kNotBoolean))
    return {.kind = facts_ & kBoolean ? TypeKind::kBoolean : TypeKind::kString};
  if (const std::optional<HiveType> number = NumberType()) return *number;
  if (!(facts_ & kTime) || ((facts_ & kNotDayFirst) && (facts_ & kNotMonthFirst)))
    return {.kind = TypeKind::kString};
  return {.kind = facts_ & kClock ? TypeKind::kTimestamp : TypeKind::kDate};
}

Convention ValueEvidence::Shown() const {
  Convention shown;
  const bool has_one_writer = !(facts_ & kSemicolons) || !(facts_ & kOtherDelimiters);
  if (has_one_writer && numbers_[0].impossible != numbers_[1].impossible)
    shown.mark = numbers_[0].impossible ? DecimalMark::kComma : DecimalMark::kPoint;
  if (!(facts_ & kNotDayFirst) != !(facts_ & kNotMonthFirst))
    shown.order = facts_ & kNotDayFirst ? DateOrder::kMonthFirst : DateOrder::kDayFirst;
  return shown;
}

bool ValueEvidence::MayBeLists() const {
  return (facts_ & kCommasInDoubt) && numbers_[0].impossible && (facts_ & kComma) &&
         !(facts_ & kCommaAndPoint) && NumberType();
}

FieldEvidence& FieldEvidence::Field(const std::string& key, std::string_view field_name) {
  const auto [entry, is_new] = indices.try_emplace(key, fields.size());
  if (is_new) fields.push_back({.name = std::string(field_name)});
  return fields[entry->second];
}

absl::StatusOr<HiveType> FieldEvidence::Type() const {
  constexpr uint8_t kArray = 1 << static_cast<int>(format::JsonValue::Kind::kArray);
  constexpr uint8_t kObject = 1 << static_cast<int>(format::JsonValue::Kind::kObject);
  if (declared) return *declared;
  if (values.MayBeLists()) {
    return InputError("`" + Printable(name) + "`",
                      "its values such as 1,5 can be numbers or text; give --decimal comma for "
                      "1.5, or --decimal point to keep them");
  }
  if (!(json_kinds & (kArray | kObject))) return values.Type();
  if (json_kinds != kArray && json_kinds != kObject) {
    return InputError("`" + Printable(name) + "`",
                      "mixes arrays, objects and plain values, which no column type can hold");
  }
  if (fields.empty())
    return ParseHiveType(json_kinds == kArray ? "array<string>" : "map<string,string>");
  HiveType type{.kind = json_kinds == kArray ? TypeKind::kList : TypeKind::kStruct};
  for (const FieldEvidence& field : fields) {
    SKEP_ASSIGN_OR_RETURN(type.children.emplace_back(), field.Type());
    if (json_kinds == kObject) type.field_names.push_back(field.name);
  }
  return type;
}

absl::StatusOr<std::vector<Column>> FieldEvidence::Columns() const {
  std::vector<Column> columns;
  for (const FieldEvidence& field : fields) {
    SKEP_ASSIGN_OR_RETURN(HiveType type, field.Type());
    columns.push_back({.name = field.name, .type = std::move(type)});
  }
  return columns;
}

}  // namespace skep::ingest
