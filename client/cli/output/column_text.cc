#include "client/cli/output/column_text.h"

#include <algorithm>
#include <utility>

#include <arrow/util/decimal.h>
#include <fmt/compile.h>

#include "storage/base/utf8.h"
#include "storage/format/json_text.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"

namespace skep::cli {

ColumnText::ColumnText(std::shared_ptr<arrow::Array> array, const HiveType& type, bool all_places)
    : array_(std::move(array)),
      type_(type),
      all_places_(all_places),
      has_nulls_(array_->null_count() > 0) {
  if (array_->type_id() == arrow::Type::EXTENSION) times_.emplace(*array_);
}

std::string_view ColumnText::At(int64_t row) {
  const auto integer = [&](auto value) {
    return std::string_view(digits_, fmt::format_to(digits_, FMT_COMPILE("{}"), value));
  };
  if (type_.kind == TypeKind::kInt) return integer(array_->data()->GetValues<int32_t>(1)[row]);
  if (type_.kind == TypeKind::kBigint) return integer(array_->data()->GetValues<int64_t>(1)[row]);
  text_.clear();
  if (type_.kind == TypeKind::kDecimal) {
    const arrow::Decimal128 value(
        static_cast<const arrow::Decimal128Array&>(*array_).GetValue(row));
    const __int128 wide = __int128{value.high_bits()} << 64 | value.low_bits();
    const auto narrow = static_cast<int64_t>(wide);
    format::AppendDecimal(wide == narrow ? integer(narrow) : integer(wide),
                          type_.scale,
                          all_places_ ? format::Places::kAll : format::Places::kNeeded,
                          &text_);
  } else if (format::IsCharacterType(type_)) {
    std::string_view rest = static_cast<const arrow::BinaryArray&>(*array_).GetView(row);
    if (std::ranges::all_of(rest, [](unsigned char c) { return c < 0x80; })) return rest;
    for (size_t bytes = 0; !rest.empty(); rest.remove_prefix(std::max<size_t>(bytes, 1))) {
      bytes = FirstCharacter(rest).bytes;
      text_ += bytes > 0 ? rest.substr(0, bytes) : "\uFFFD";
    }
  } else if (times_) {
    AppendTimestamp(times_->At(row), &text_);
  } else {
    format::AppendJson(*array_, row, type_, &text_);
    if (text_[0] == '"') return std::string_view(text_).substr(1, text_.size() - 2);
  }
  return text_;
}

void ColumnText::AppendJson(int64_t row, std::string* out) {
  if (IsNull(row)) return format::AppendJson(*array_, row, type_, out);
  if (type_.kind == TypeKind::kInt || type_.kind == TypeKind::kBigint) {
    *out += At(row);
  } else if (times_ || type_.kind == TypeKind::kDecimal) {
    ((*out += '"') += At(row)) += '"';
  } else {
    format::AppendJson(*array_, row, type_, out);
  }
}

}  // namespace skep::cli
