// Hive's LazySimpleSerDe: one separator byte per nesting level, optional escapes and no quoting.
// MultiDelimitSerDe differs in that any text separates the columns.

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <absl/strings/escaping.h>
#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/format/file_errors.h"
#include "storage/format/text/line_codec.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::format {
namespace {

// Hive skips tab, line feed, form feed, carriage return and escape.
constexpr std::string_view kDefaultSeparators =
    "\x01\x02\x03\x04\x05\x06\x07\x08\x0b\x0e\x0f\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1a\x1c"
    "\x1d";

// Hive takes a number as a byte value, and otherwise the first character.
std::optional<char> ByteProperty(const Properties& properties, std::string_view key) {
  const std::string value = PropertyIgnoreCase(properties, key);
  if (value.empty()) return std::nullopt;
  const std::optional<int64_t> number = ParseInt64(value);
  if (number && std::in_range<int8_t>(*number)) return static_cast<char>(*number);
  // Java narrows the character to a byte, so U+00FE is the byte 0xFE.
  const std::string_view first = CharacterPrefix(value, 1);
  if (first.size() < 2) return value[0];
  return static_cast<char>(static_cast<uint8_t>(first[first.size() - 2]) << 6 |
                           (first.back() & 0x3F));
}

size_t SeparatorLevels(const HiveType& type) {
  size_t below = 0;
  for (const HiveType& child : type.children) below = std::max(below, SeparatorLevels(child));
  return IsPrimitive(type) ? 0 : below + (type.kind == TypeKind::kMap ? 2 : 1);
}

class DelimitedCodec final : public FieldCodec {
 public:
  DelimitedCodec(std::vector<Column> columns, const Properties& properties, size_t levels)
      : columns_(std::move(columns)),
        separators_(kDefaultSeparators),
        escape_(ByteProperty(properties, "escape.delim")),
        escape_newlines_(IsTrue(properties, "serialization.escape.crlf")),
        last_takes_rest_(IsTrue(properties, "serialization.last.column.takes.rest")),
        short_booleans_(IsTrue(properties, "hive.lazysimple.extended_boolean_literal")) {
    if (IsMultiDelimitSerde(PropertyIgnoreCase(properties, kSerdeProperty)))
      delimiter_ = PropertyIgnoreCase(properties, "field.delim");
    // Hive 2 misspelled the collection key, and its tables still carry that name.
    const std::pair<const char*, size_t> keys[] = {{"serialization.format", 0},
                                                   {"field.delim", 0},
                                                   {"colelction.delim", 1},
                                                   {"collection.delim", 1},
                                                   {"mapkey.delim", 2}};
    for (const auto& [key, level] : keys) {
      separators_[level] = ByteProperty(properties, key).value_or(separators_[level]);
    }
    separators_.resize(levels);
    if (const auto null = properties.find("serialization.null.format"); null != properties.end()) {
      null_ = null->second;
    }
  }

  absl::Status StartReading(const std::vector<Column>& wanted) override {
    for (const Column& column : columns_)
      is_wanted_.push_back(std::ranges::count(wanted, column.name, &Column::name) > 0);
    return RefuseColumnKinds(wanted, {TypeKind::kTimestampLocalTz}, "text");
  }
  absl::Status StartWriting() override { return StartReading(columns_); }

  std::string delimiter() const override {
    return delimiter_.empty() ? separators_.substr(0, 1) : delimiter_;
  }

  absl::Status Parse(std::string_view line, BatchBuilder& rows) override {
    std::optional<std::string_view> rest = line;
    for (size_t i = 0; i < rows.size(); ++i) {
      const bool takes_rest = last_takes_rest_ && delimiter_.empty() && i + 1 == rows.size();
      const std::optional<std::string_view> text = takes_rest ? rest : TakeColumn(&rest);
      // Any column can show that the file fits its table.
      ParseValue(is_wanted_[i] || !understood_any() ? text : std::nullopt, 1, rows.column(i));
    }
    return absl::OkStatus();
  }

  void ParseField(std::string_view text, ColumnBuilder& out) override { ParseValue(text, 1, out); }

  absl::Status Format(const arrow::RecordBatch& rows, int64_t row, std::string* out) override {
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (i > 0) *out += delimiter();
      const size_t start = out->size();
      if (!FormatValue(*rows.column(static_cast<int>(i)), row, columns_[i].type, 1, out))
        return UnstorableValue(columns_[i].name, row, problem_);
      if (!delimiter_.empty() &&
          (out->substr(start) + delimiter_).find(delimiter_) < out->size() - start)
        return UnstorableValue(
            columns_[i].name, row, "the value would be split at " + QuotedValue(delimiter_));
    }
    return absl::OkStatus();
  }

 private:
  std::optional<std::string_view> TakeColumn(std::optional<std::string_view>* rest) const {
    if (delimiter_.empty() || !*rest) return TakeField(rest, 0);
    const std::string_view text = **rest;
    const size_t end = text.find(delimiter_);
    *rest = end == std::string_view::npos ? std::nullopt
                                          : std::optional(text.substr(end + delimiter_.size()));
    return text.substr(0, end);
  }

  // Removes the next field from `rest`, which becomes nullopt after the last one.
  std::optional<std::string_view> TakeField(std::optional<std::string_view>* rest,
                                            size_t level) const {
    if (!*rest) return std::nullopt;
    const std::string_view text = **rest;
    for (size_t i = escape_ ? 0 : text.find(separators_[level]); i < text.size(); ++i) {
      if (text[i] == separators_[level]) {
        *rest = text.substr(i + 1);
        return text.substr(0, i);
      }
      if (text[i] == escape_) ++i;
    }
    rest->reset();
    return text;
  }

  std::string_view Unescape(std::string_view text) {
    if (!escape_ || text.find(*escape_) == std::string_view::npos) return text;
    scratch_.clear();
    for (size_t i = 0; i < text.size(); ++i) {
      const bool escaped = text[i] == escape_ && i + 1 < text.size();
      const char c = text[escaped ? ++i : i];
      scratch_ += escaped && c == 'n' ? '\n' : escaped && c == 'r' ? '\r' : c;
    }
    return scratch_;
  }

  bool ParsePrimitive(std::string_view text, ColumnBuilder& out) {
    if (IsCharacterType(out.type())) text = Unescape(text);
    constexpr size_t kShortestDate = 8;
    const TypeKind kind = out.type().kind;
    if (kind == TypeKind::kBinary && DecodeStrictBase64(text, &scratch_)) text = scratch_;
    if (kind == TypeKind::kBoolean && short_booleans_ && text.size() == 1) {
      if (text.find_first_of("1tT") == 0) return out.AppendText("true");
      if (text.find_first_of("0fF") == 0) return out.AppendText("false");
    }
    if ((kind == TypeKind::kDate || kind == TypeKind::kTimestamp) && text.size() < kShortestDate)
      return false;
    return out.AppendText(text, Strictness::kAsHive);
  }

  // Hive drops entries whose key is null or repeated.
  void ParseMap(std::optional<std::string_view> rest, size_t level, ColumnBuilder& out) {
    std::set<std::string_view> keys;
    while (rest) {
      std::optional<std::string_view> entry = TakeField(&rest, level);
      const std::string_view key = *TakeField(&entry, level + 1);
      if (key == null_ || !keys.insert(key).second || !ParsePrimitive(key, out.child(0))) continue;
      ParseValue(entry, level + 2, out.child(1));
    }
  }

  // As in Hive, a missing or malformed value is null.
  void ParseValue(std::optional<std::string_view> text, size_t level, ColumnBuilder& out) {
    const HiveType& type = out.type();
    if (!text || *text == null_) return out.AppendNull();
    if (IsPrimitive(type)) {
      const bool parsed = ParsePrimitive(*text, out);
      if (!parsed) out.AppendNull();
      if (!text->empty()) CountField(parsed);
      return;
    }
    if (type.kind == TypeKind::kUnion) {
      const int64_t tag = ParseInt64(*TakeField(&text, level)).value_or(-1);
      if (tag < 0 || tag >= std::ssize(type.children)) return out.AppendNull();
      return ParseValue(text, level + 1, out.BeginUnion(tag));
    }
    if (type.kind == TypeKind::kStruct) {
      for (size_t i = 0; i < type.children.size(); ++i) {
        const bool takes_rest = last_takes_rest_ && i + 1 == type.children.size();
        ParseValue(takes_rest ? text : TakeField(&text, level), level + 1, out.child(i));
      }
    } else if (type.kind == TypeKind::kMap && !text->empty()) {
      ParseMap(text, level, out);
    } else if (!text->empty()) {
      while (text) ParseValue(TakeField(&text, level), level + 1, out.child(0));
    }
    out.EndNested();
  }

  bool Fail(std::string problem) {
    problem_ = std::move(problem);
    return false;
  }

  bool FormatPrimitive(const arrow::Array& array,
                       int64_t row,
                       const HiveType& type,
                       size_t level,
                       std::string* out) {
    scratch_.clear();
    AppendValueText(array, row, type, &scratch_);
    if (type.kind == TypeKind::kBinary) scratch_ = Base64Encode(scratch_);
    const bool can_escape = escape_ && IsCharacterType(type);
    const std::string_view separators =
        std::string_view{separators_}.substr(0, level).substr(delimiter_.empty() ? 0 : 1);
    for (const char c : scratch_) {
      const bool newline = c == '\n' || c == '\r';
      if (newline || c == escape_ || separators.find(c) != std::string_view::npos) {
        if (!can_escape || (newline && !escape_newlines_)) {
          return Fail(QuotedValue(scratch_) +
                      " contains a separator or line break; set the table properties "
                      "escape.delim=\\ and serialization.escape.crlf=true before the first write");
        }
        *out += *escape_;
      }
      *out += c == '\n' ? 'n' : c == '\r' ? 'r' : c;
    }
    return true;
  }

  bool FormatFields(const arrow::StructArray& fields,
                    int64_t row,
                    const HiveType& type,
                    size_t level,
                    std::string* out) {
    if (type.kind == TypeKind::kUnion) {
      const int tag = fields.field(0)->data()->GetValues<uint8_t>(1)[row];
      *out += std::to_string(tag) + separators_[level];
      return FormatValue(*fields.field(tag + 1), row, type.children[tag], level + 1, out);
    }
    for (int i = 0; i < fields.num_fields(); ++i) {
      if (i > 0) *out += separators_[level];
      if (!FormatValue(*fields.field(i), row, type.children[i], level + 1, out)) return false;
    }
    return true;
  }

  bool FormatElements(const arrow::ListArray& list,
                      int64_t row,
                      const HiveType& type,
                      size_t level,
                      std::string* out) {
    const size_t start = out->size();
    for (int64_t i = list.value_offset(row); i < list.value_offset(row + 1); ++i) {
      if (i > list.value_offset(row)) *out += separators_[level];
      const bool written =
          type.kind == TypeKind::kList
              ? FormatValue(*list.values(), i, type.children[0], level + 1, out)
              : FormatEntry(static_cast<const arrow::MapArray&>(list), i, type, level, out);
      if (!written) return false;
    }
    return out->size() > start || list.value_length(row) == 0 ||
           Fail("a text table cannot tell a list of one empty element from an empty list");
  }

  bool FormatEntry(const arrow::MapArray& map,
                   int64_t entry,
                   const HiveType& type,
                   size_t level,
                   std::string* out) {
    if (!FormatValue(*map.keys(), entry, type.children[0], level + 2, out)) return false;
    *out += separators_[level + 1];
    return FormatValue(*map.items(), entry, type.children[1], level + 2, out);
  }

  bool FormatValue(const arrow::Array& array,
                   int64_t row,
                   const HiveType& type,
                   size_t level,
                   std::string* out) {
    if (array.IsNull(row)) {
      *out += null_;
      return true;
    }
    const size_t start = out->size();
    const bool written =
        IsPrimitive(type) ? FormatPrimitive(array, row, type, level, out)
        : array.type_id() == arrow::Type::STRUCT
            ? FormatFields(static_cast<const arrow::StructArray&>(array), row, type, level, out)
            : FormatElements(static_cast<const arrow::ListArray&>(array), row, type, level, out);
    if (!written || std::string_view{*out}.substr(start) != null_) return written;
    return Fail("the value would be stored as " + QuotedValue(null_) +
                ", which is the table's serialization.null.format");
  }

  const std::vector<Column> columns_;
  std::vector<bool> is_wanted_;  // by column
  std::string separators_;       // by nesting level
  const std::optional<char> escape_;
  const bool escape_newlines_;
  const bool last_takes_rest_;
  const bool short_booleans_;
  std::string delimiter_;  // of MultiDelimitSerDe, in place of the first separator
  std::string null_ = "\\N";
  std::string scratch_;
  std::string problem_;
};

}  // namespace

bool DecodeStrictBase64(std::string_view text, std::string* bytes) {
  return text.find_first_of(". \t\n\v\f\r") == std::string_view::npos &&
         text.find('\0') == std::string_view::npos &&
         absl::Base64Unescape({text.data(), text.size()}, bytes);
}

absl::StatusOr<std::unique_ptr<FieldCodec>> MakeDelimitedCodec(const std::vector<Column>& columns,
                                                               const Properties& properties) {
  size_t levels = 1;
  for (const Column& column : columns) {
    levels = std::max(levels, 1 + SeparatorLevels(column.type));
    if (levels <= kDefaultSeparators.size()) continue;
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("column `{}` is nested too deeply for a text table", column.name),
                     {{"column", column.name}, {"what", "column type"}});
  }
  return std::make_unique<DelimitedCodec>(columns, properties, levels);
}

}  // namespace skep::format
