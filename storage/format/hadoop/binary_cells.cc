#include "storage/format/hadoop/binary_cells.h"

#include <bit>
#include <cstdlib>
#include <optional>
#include <set>
#include <utility>

#include <arrow/util/decimal.h>
#include <fmt/format.h>

#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hadoop_formats.h"

namespace skep::format {
namespace {

constexpr char kBeyondTheCalendar[] = "a day is not in the Gregorian years 1 to 9999";

struct StoredInstant {
  int64_t seconds = 0;
  int64_t nanos = 0;
};

// 31 bits of seconds. The top bit announces the nanoseconds with their digits reversed, and a
// negative number there announces the other bits of the seconds.
StoredInstant TakeInstant(WritableInput& input) {
  const int32_t first = input.Int();
  StoredInstant instant{.seconds = first & INT32_MAX};
  if (first >= 0) return instant;
  int64_t reversed = input.VInt();
  if (reversed < 0) {
    reversed = ~reversed;
    const int64_t high = input.VInt();
    if (!std::in_range<int32_t>(high)) input.Fail();
    instant.seconds |= high << 31;
  }
  for (int digit = 0; digit < 9; ++digit, reversed /= 10)
    instant.nanos = instant.nanos * 10 + reversed % 10;
  if (reversed != 0) input.Fail();
  return instant;
}

// A scale, and a string with the digits in two's complement. As in Hive, the value is rounded, and
// null if it does not fit.
bool AppendStoredDecimal(WritableInput& input, ColumnBuilder& out) {
  const int64_t scale = input.VInt();
  const std::string_view bytes = input.String();
  if (bytes.empty() || bytes.size() > sizeof(__int128) || !std::in_range<int16_t>(scale)) {
    input.Fail();
    return false;
  }
  __int128 digits = static_cast<int8_t>(bytes[0]) < 0 ? -1 : 0;
  for (const unsigned char byte : bytes) digits = digits << 8 | byte;
  const int64_t zeros = out.type().scale - scale;
  if (zeros < 0 || 8 * std::ssize(bytes) + 4 * zeros >= 128)  // a digit takes less than 4 bits
    return out.AppendText(fmt::format("{}e{}", digits, -scale), Strictness::kAsHive);
  for (int64_t i = 0; i < zeros; ++i) digits *= 10;
  return out.AppendDecimal(ToDecimal128(digits));
}

// Returns the bytes that a value within another would have as a cell. Only there do strings and
// nested values begin with their length.
std::string_view TakeElement(const HiveType& type, WritableInput& input) {
  const std::string_view start = input.rest();
  switch (type.kind) {
    case TypeKind::kBoolean:
    case TypeKind::kTinyint:
      return input.Bytes(1);
    case TypeKind::kSmallint:
      return input.Bytes(2);
    case TypeKind::kFloat:
      return input.Bytes(4);
    case TypeKind::kDouble:
      return input.Bytes(8);
    case TypeKind::kInt:
    case TypeKind::kBigint:
    case TypeKind::kDate:
      input.VInt();
      break;
    case TypeKind::kDecimal:
      input.VInt();
      input.String();
      break;
    case TypeKind::kTimestamp:
      TakeInstant(input);
      break;
    default:
      return IsPrimitive(type) ? input.String() : input.Bytes(input.Int());
  }
  return start.substr(0, start.size() - input.rest().size());
}

// The count of a list or map, and `bits` bits for each element, which are set where it has a value.
class PresenceBits {
 public:
  PresenceBits(WritableInput& input, int64_t bits) : count_(input.VInt()) {
    if (count_ < 0 || count_ > INT32_MAX) input.Fail();
    bytes_ = input.Bytes(input.ok() ? (count_ * bits + 7) / 8 : 0);
    if (!input.ok()) count_ = 0;
  }

  int64_t count() const { return count_; }
  bool operator[](int64_t bit) const { return (bytes_[bit / 8] >> bit % 8 & 1) != 0; }

 private:
  int64_t count_;
  std::string_view bytes_;
};

}  // namespace

absl::StatusOr<BinaryCellDecoder> BinaryCellDecoder::Make(const Properties& properties) {
  const std::string name(TrimBlanks(PropertyIgnoreCase(properties, kRcFileZoneProperty)));
  const std::string proleptic(TrimBlanks(PropertyIgnoreCase(properties, kRcFileCalendarProperty)));
  const auto zone = orc::WriterZone::Load(name);
  if (!zone.ok())
    return WrongPropertyValue(kRcFileZoneProperty, name, "a time zone such as UTC or Europe/Paris");
  BinaryCellDecoder decoder;
  decoder.time_ = {.zone = *zone, .hybrid = AsciiEqualsIgnoreCase(proleptic, "false")};
  decoder.knows_zone_ = !name.empty();
  decoder.knows_calendar_ = decoder.time_.hybrid || AsciiEqualsIgnoreCase(proleptic, "true");
  return decoder;
}

bool BinaryCellDecoder::Decode(std::string_view cell, ColumnBuilder& out) {
  // An empty cell is null, so the empty string is a byte that is not UTF-8.
  if (cell == "\xBF" && IsCharacterType(out.type())) return out.AppendText("");
  if (cell.empty() || !Append(cell, out)) out.AppendNull();
  return status_.ok();
}

bool BinaryCellDecoder::Append(std::string_view bytes, ColumnBuilder& out) {
  WritableInput input(bytes);
  const bool appended = AppendValue(input, out);
  if (input.done()) return appended;
  // Whatever else was wrong with the value followed from this.
  status_ = MakeError(ErrorReason::kCorruptFile,
                      "a value is no " + out.type().ToString() +
                          "; the file is damaged, or the DDL has another type or SerDe than it");
  return false;
}

bool BinaryCellDecoder::AppendValue(WritableInput& input, ColumnBuilder& out) {
  const HiveType& type = out.type();
  switch (type.kind) {
    case TypeKind::kBoolean: {
      const uint64_t byte = input.Unsigned(1);
      if (byte > 1) input.Fail();
      out.AppendBoolean(byte == 1);
      return true;
    }
    case TypeKind::kTinyint:
      return out.AppendInteger(static_cast<int8_t>(input.Unsigned(1)));
    case TypeKind::kSmallint:
      return out.AppendInteger(static_cast<int16_t>(input.Unsigned(2)));
    case TypeKind::kInt:
    case TypeKind::kBigint:
      if (!out.AppendInteger(input.VInt())) input.Fail();
      return true;
    case TypeKind::kFloat:
      out.AppendDouble(std::bit_cast<float>(input.Int()));
      return true;
    case TypeKind::kDouble:
      out.AppendDouble(std::bit_cast<double>(input.Unsigned(8)));
      return true;
    case TypeKind::kDecimal:
      return AppendStoredDecimal(input, out);
    case TypeKind::kDate:
      return AppendDate(input.VInt(), out);
    case TypeKind::kTimestamp:
      return AppendTimestamp(input, out);
    case TypeKind::kList:
      AppendList(input, out);
      return true;
    case TypeKind::kMap:
      AppendMap(input, out);
      return true;
    case TypeKind::kStruct:
      AppendStruct(input, out);
      return true;
    case TypeKind::kUnion: {
      const uint64_t tag = input.Unsigned(1);
      if (tag >= type.children.size()) input.Fail();
      if (input.ok()) AppendElement(!input.rest().empty(), input, out.BeginUnion(tag));
      return true;
    }
    default:
      return out.AppendText(input.Bytes(std::ssize(input.rest())), Strictness::kAsHive) ||
             Fail(ErrorReason::kValueOutOfRange, "the strings of a few rows exceed 2 GiB");
  }
}

bool BinaryCellDecoder::AppendDate(int64_t stored, ColumnBuilder& out) {
  if (!CheckCalendar(stored)) return false;
  const std::optional<int64_t> day =
      std::in_range<int32_t>(stored) ? time_.Day(stored) : std::nullopt;
  return (day && out.AppendInteger(*day)) ||
         Fail(ErrorReason::kValueOutOfRange, kBeyondTheCalendar);
}

bool BinaryCellDecoder::AppendTimestamp(WritableInput& input, ColumnBuilder& out) {
  const auto [seconds, nanos] = TakeInstant(input);
  if (!knows_zone_) {
    return Fail(ErrorReason::kNotSupported,
                fmt::format("the file does not record the time zone of its timestamps. Set the "
                            "table property {} to UTC if Hive 3.1 or later wrote it, and otherwise "
                            "to the writer's zone, such as Europe/Paris",
                            kRcFileZoneProperty));
  }
  std::optional<int64_t> micros;
  if (std::abs(seconds) < INT64_MAX / kMicrosPerSecond) {
    if (!CheckCalendar(FloorDivide(seconds, kMicrosPerDay / kMicrosPerSecond))) return false;
    micros = time_.Micros(seconds * kMicrosPerSecond + nanos / 1000);
  }
  return (micros && out.AppendTime({*micros, static_cast<int16_t>(nanos % 1000)})) ||
         Fail(ErrorReason::kValueOutOfRange, kBeyondTheCalendar);
}

void BinaryCellDecoder::AppendElement(bool present, WritableInput& input, ColumnBuilder& out) {
  const std::string_view bytes = present ? TakeElement(out.type(), input) : "";
  if (!present || !input.ok() || !status_.ok() || !Append(bytes, out)) out.AppendNull();
}

void BinaryCellDecoder::AppendList(WritableInput& input, ColumnBuilder& out) {
  const PresenceBits present(input, 1);
  for (int64_t i = 0; i < present.count(); ++i) AppendElement(present[i], input, out.child(0));
  out.EndNested();
}

// Hive drops entries whose key is null or repeated.
void BinaryCellDecoder::AppendMap(WritableInput& input, ColumnBuilder& out) {
  const PresenceBits present(input, 2);
  std::set<std::string_view> keys;
  for (int64_t i = 0; i < present.count() && input.ok(); ++i) {
    const std::string_view key = present[2 * i] ? TakeElement(out.child(0).type(), input) : "";
    if (present[2 * i] && keys.insert(key).second && Append(key, out.child(0))) {
      AppendElement(present[2 * i + 1], input, out.child(1));
    } else if (present[2 * i + 1]) {
      TakeElement(out.child(1).type(), input);
    }
  }
  out.EndNested();
}

// A byte of presence bits precedes every eight fields. The file may have fewer fields than the
// table, or more.
void BinaryCellDecoder::AppendStruct(WritableInput& input, ColumnBuilder& out) {
  uint64_t present = 0;
  for (size_t i = 0; i < out.type().children.size(); ++i, present >>= 1) {
    if (i % 8 == 0 && !input.rest().empty()) present = input.Unsigned(1);
    AppendElement((present & 1) != 0, input, out.child(i));
  }
  input.Bytes(std::ssize(input.rest()));
  out.EndNested();
}

bool BinaryCellDecoder::CheckCalendar(int64_t day) {
  return knows_calendar_ || day >= kGregorianStart ||
         Fail(ErrorReason::kNotSupported,
              fmt::format("the file does not record the calendar of its days before 1582-10-15. "
                          "Set the table property {} to true if Hive 3.1 or later or Trino wrote "
                          "it, and otherwise to false",
                          kRcFileCalendarProperty));
}

bool BinaryCellDecoder::Fail(ErrorReason reason, const std::string& problem) {
  if (status_.ok()) status_ = MakeError(reason, problem);
  return false;
}

}  // namespace skep::format
