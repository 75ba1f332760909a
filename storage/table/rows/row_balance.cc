#include "storage/table/rows/row_balance.h"

#include <string_view>

#include <arrow/api.h>
#include <arrow/extension_type.h>

namespace skep::table {
namespace {

void AppendLength(int64_t length, std::string& out) {
  out.append(reinterpret_cast<const char*>(&length), sizeof length);
}

// Two values of one type get the same bytes only if they are the same.
void AppendExactValue(const arrow::Array& array, int64_t row, std::string& out) {
  out.push_back(array.IsNull(row) ? 'n' : 'v');
  if (array.IsNull(row)) return;
  switch (array.type_id()) {
    case arrow::Type::BOOL:
      return out.push_back(static_cast<const arrow::BooleanArray&>(array).Value(row) ? 't' : 'f');
    case arrow::Type::STRING:
    case arrow::Type::BINARY: {
      const std::string_view text = static_cast<const arrow::BinaryArray&>(array).GetView(row);
      AppendLength(std::ssize(text), out);
      out.append(text);
      return;
    }
    case arrow::Type::LIST:
    case arrow::Type::MAP: {
      const auto& list = static_cast<const arrow::ListArray&>(array);
      AppendLength(list.value_length(row), out);
      for (int64_t i = list.value_offset(row); i < list.value_offset(row + 1); ++i)
        AppendExactValue(*list.values(), i, out);
      return;
    }
    case arrow::Type::STRUCT:
      for (const auto& field : static_cast<const arrow::StructArray&>(array).fields())
        AppendExactValue(*field, row, out);
      return;
    case arrow::Type::EXTENSION:
      return AppendExactValue(
          *static_cast<const arrow::ExtensionArray&>(array).storage(), row, out);
    default: {
      const int64_t width = array.type()->byte_width();
      out.append(array.data()->GetValues<char>(1, (array.offset() + row) * width), width);
    }
  }
}

}  // namespace

void RowBalance::Add(const arrow::RecordBatch* left, const arrow::RecordBatch* right) {
  const auto exactly = arrow::EqualOptions::Defaults().signed_zeros_equal(false);
  if (left != nullptr && right != nullptr && left->Equals(*right, exactly)) return;
  if (left != nullptr) Count(*left, 1);
  if (right != nullptr) Count(*right, -1);
}

void RowBalance::Count(const arrow::RecordBatch& rows, int64_t step) {
  constexpr int64_t kEntryBytes = 80;
  const arrow::ArrayVector& columns = rows.columns();
  std::string encoded;
  for (int64_t row = 0; row < rows.num_rows(); ++row) {
    encoded.clear();
    for (const auto& column : columns) AppendExactValue(*column, row, encoded);
    const auto [entry, is_new] = surplus_.try_emplace(encoded, 0);
    if (is_new) bytes_ += kEntryBytes + std::ssize(encoded);
    entry->second += step;
    if (entry->second != 0) continue;
    surplus_.erase(entry);
    bytes_ -= kEntryBytes + std::ssize(encoded);
  }
}

}  // namespace skep::table
