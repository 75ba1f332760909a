#include "storage/table/rows/row_keys.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>

#include <arrow/api.h>

#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::table {
namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63;

void AppendUnsignedKey(uint64_t value, std::string* key) {
  value = __builtin_bswap64(value);
  key->append(reinterpret_cast<const char*>(&value), sizeof(value));
}

void AppendSignedKey(int64_t value, std::string* key) {
  AppendUnsignedKey(static_cast<uint64_t>(value) ^ kSignBit, key);
}

void AppendDoubleKey(double value, std::string* key) {
  if (std::isnan(value)) return AppendUnsignedKey(UINT64_MAX, key);
  const auto bits = std::bit_cast<uint64_t>(value == 0 ? 0.0 : value);
  AppendUnsignedKey(value < 0 ? ~bits : bits | kSignBit, key);
}

// Zero bytes are escaped so that the terminator sorts below any continuation.
void AppendBytesKey(std::string_view bytes, std::string* key) {
  for (const char byte : bytes) {
    key->push_back(byte);
    if (byte == 0) key->push_back(1);
  }
  key->append(2, '\0');
}

void AppendValueKey(const arrow::Array& array, int64_t row, TypeKind kind, std::string* key) {
  const arrow::ArrayData& data = *array.data();
  switch (kind) {
    case TypeKind::kBoolean:
      return key->push_back(static_cast<const arrow::BooleanArray&>(array).Value(row) ? 1 : 0);
    case TypeKind::kTinyint:
      return AppendSignedKey(data.GetValues<int8_t>(1)[row], key);
    case TypeKind::kSmallint:
      return AppendSignedKey(data.GetValues<int16_t>(1)[row], key);
    case TypeKind::kInt:
    case TypeKind::kDate:
      return AppendSignedKey(data.GetValues<int32_t>(1)[row], key);
    case TypeKind::kBigint:
      return AppendSignedKey(data.GetValues<int64_t>(1)[row], key);
    case TypeKind::kFloat:
      return AppendDoubleKey(data.GetValues<float>(1)[row], key);
    case TypeKind::kDouble:
      return AppendDoubleKey(data.GetValues<double>(1)[row], key);
    case TypeKind::kDecimal: {
      const arrow::Decimal128 value(static_cast<const arrow::Decimal128Array&>(array).Value(row));
      AppendSignedKey(value.high_bits(), key);
      return AppendUnsignedKey(value.low_bits(), key);
    }
    default: {
      const std::string_view text = static_cast<const arrow::BinaryArray&>(array).GetView(row);
      const bool padded = kind == TypeKind::kChar;
      return AppendBytesKey(padded ? text.substr(0, text.find_last_not_of(' ') + 1) : text, key);
    }
  }
}

absl::Status BadKeyColumn(const std::string& name, const std::string& problem) {
  return MakeError(ErrorReason::kInvalidRequest,
                   "cannot compare rows by `" + Printable(name) + "`: " + problem,
                   {{"field", "columns"}, {"column", name}});
}

}  // namespace

absl::StatusOr<RowKeys> RowKeys::Make(const std::vector<Column>& columns,
                                      const std::vector<std::string>& order) {
  RowKeys keys;
  for (const std::string& text : order) {
    std::string name = AsciiLower(TrimBlanks(text));
    const bool descending = name.ends_with(" desc");
    if (descending || name.ends_with(" asc")) {
      name = std::string(TrimBlanks(std::string_view{name}.substr(0, name.rfind(' '))));
    }
    const auto column = std::ranges::find(columns, name, &Column::name);
    if (column == columns.end()) return BadKeyColumn(name, "the table has no such column");
    if (!format::IsPrimitive(column->type)) {
      return BadKeyColumn(name, "it is " + column->type.ToString() + "; choose a primitive column");
    }
    keys.parts_.push_back({*column, descending, /*nulls_first=*/!descending});
  }
  return keys;
}

absl::StatusOr<RowKeys> RowKeys::SortOrderOf(const std::vector<Column>& columns,
                                             const Properties& properties) {
  const std::string order = PropertyIgnoreCase(properties, kSortedByProperty);
  if (order.empty()) {
    return MakeError(ErrorReason::kNotSupported,
                     "the table is sorted, but its order is not on record; set the property "
                     "skep.sorted.by to the columns of its SORTED BY clause",
                     {{"what", "SORTED BY"}});
  }
  const std::vector<std::string_view> parts = SplitText(order, ',');
  absl::StatusOr<RowKeys> keys = Make(columns, {parts.begin(), parts.end()});
  if (!keys.ok()) return Annotate(keys.status(), "property skep.sorted.by");
  return keys;
}

std::vector<std::string> RowKeys::names() const {
  return Transformed(parts_, [](const SortColumn& part) { return part.column.name; });
}

std::vector<std::string> RowKeys::Encode(const arrow::RecordBatch& rows) const {
  std::vector<std::string> keys(rows.num_rows());
  for (const SortColumn& part : parts_) {
    const auto array = rows.GetColumnByName(part.column.name);
    std::optional<format::TimestampReader> times;
    if (array->type_id() == arrow::Type::EXTENSION) times.emplace(*array);
    for (int64_t row = 0; row < rows.num_rows(); ++row) {
      std::string& key = keys[row];
      const size_t start = key.size();
      const bool valid = array->IsValid(row);
      key.push_back(valid == (part.nulls_first != part.descending) ? 1 : 0);
      if (valid && times) {
        AppendSignedKey(times->At(row).us, &key);
        AppendSignedKey(times->At(row).sub, &key);
      } else if (valid) {
        AppendValueKey(*array, row, part.column.type.kind, &key);
      }
      for (size_t i = start; part.descending && i < key.size(); ++i) {
        key[i] = static_cast<char>(~key[i]);
      }
    }
  }
  return keys;
}

}  // namespace skep::table
