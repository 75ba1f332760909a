#include "client/sql/engine/vector_writer.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <arrow/api.h>
#include <arrow/util/bitmap_ops.h>

#include "storage/base/vectorized.h"
#include "storage/format/row_selection.h"
#include "storage/format/timestamp_type.h"

namespace skep::sql {
namespace {

using Rows = std::span<const uint32_t>;

void CopyToVector(const arrow::Array& array, Rows rows, const HiveType& type, duckdb_vector vector);

bool AreAdjacent(Rows rows) { return rows.back() - rows.front() == rows.size() - 1; }

// Of values of `From` bytes, keeps the first `To`.
template <size_t From, size_t To>
SKEP_VECTORIZED_TEMPLATE void CopyValues(const arrow::Array& array, Rows rows, void* data) {
  const auto* from = array.data()->GetValues<char>(1, array.offset() * From);
  auto* const to = static_cast<char*>(data);
  if (AreAdjacent(rows)) {
    from += rows.front() * From;
    for (size_t i = 0; i < rows.size(); ++i) std::memcpy(to + i * To, from + i * From, To);
  } else {
    for (size_t i = 0; i < rows.size(); ++i) std::memcpy(to + i * To, from + rows[i] * From, To);
  }
}

void CopyFixedWidth(const arrow::Array& array, Rows rows, const HiveType& type, void* data) {
  if (type.kind == TypeKind::kBoolean) {
    const auto& flags = static_cast<const arrow::BooleanArray&>(array);
    std::ranges::transform(
        rows, static_cast<bool*>(data), [&](auto row) { return flags.Value(row); });
    return;
  }
  if (IsTimestamp(type)) {
    const format::TimestampReader times(array);
    for (auto* to = static_cast<duckdb_hugeint*>(data); const uint32_t row : rows) {
      const Int128 nanoseconds = Int128{times.At(row).us} * 1000 + times.At(row).sub;
      std::memcpy(to++, &nanoseconds, sizeof(nanoseconds));
    }
    return;
  }
  const bool decimal = type.kind == TypeKind::kDecimal;
  switch (decimal ? IntegerWidth(type) : array.type()->byte_width()) {
    case 1:
      return CopyValues<1, 1>(array, rows, data);
    case 2:
      return decimal ? CopyValues<16, 2>(array, rows, data) : CopyValues<2, 2>(array, rows, data);
    case 4:
      return decimal ? CopyValues<16, 4>(array, rows, data) : CopyValues<4, 4>(array, rows, data);
    case 8:
      return decimal ? CopyValues<16, 8>(array, rows, data) : CopyValues<8, 8>(array, rows, data);
    default:
      return CopyValues<16, 16>(array, rows, data);
  }
}

// DuckDB's form of a short string: its length in four bytes, its text, and zeros.
using InlinedString = uint32_t __attribute__((vector_size(sizeof(duckdb_string_t))));
constexpr size_t kLengthBytes = sizeof(uint32_t);
constexpr size_t kInlineBytes = sizeof(InlinedString) - kLengthBytes;

// By length: which bytes of that form are text.
constexpr auto kTextMasks = [] {
  std::array<std::array<uint8_t, sizeof(InlinedString)>, kInlineBytes + 1> masks{};
  for (size_t i = 0; i < masks.size(); ++i) std::fill_n(masks[i].begin() + kLengthBytes, i, 0xFF);
  return masks;
}();

// Long strings stay where they are.
template <bool kTrim>
void CopyStrings(const arrow::BinaryArray& array, Rows rows, duckdb_vector vector) {
  auto* const strings = static_cast<duckdb_string_t*>(duckdb_vector_get_data(vector));
  const int32_t* const offsets = array.raw_value_offsets();
  const auto* const bytes = reinterpret_cast<const char*>(array.raw_data());
  // A load of fixed size is faster than a copy of the string's own length. It must stay inside.
  const auto whole_loads = static_cast<size_t>(
      std::max<int64_t>(offsets[array.length()] - int64_t{sizeof(InlinedString)}, 0));
  for (idx_t at = 0; at < rows.size(); ++at) {
    const size_t start = offsets[rows[at]];
    uint32_t size = offsets[rows[at] + 1] - start;
    while (kTrim && size > 0 && bytes[start + size - 1] == ' ') --size;
    if (size > kInlineBytes) {
      auto& pointer = strings[at].value.pointer;
      pointer.length = size;
      std::memcpy(pointer.prefix, bytes + start, sizeof(pointer.prefix));
      pointer.ptr = const_cast<char*>(bytes + start);
    } else if (start - kLengthBytes >= whole_loads) [[unlikely]] {
      strings[at].value.inlined = {size, {}};
      std::copy_n(bytes + start, size, strings[at].value.inlined.inlined);
    } else {
      InlinedString value, mask;
      std::memcpy(&value, bytes + start - kLengthBytes, sizeof(value));
      std::memcpy(&mask, kTextMasks[size].data(), sizeof(mask));
      value = (value & mask) | InlinedString{size};
      std::memcpy(&strings[at], &value, sizeof(value));
    }
  }
  SkepDuckdbExtension()->keep_alive(vector, array.value_data());
}

void CopyLists(const arrow::ListArray& lists,
               Rows rows,
               const HiveType& type,
               duckdb_vector vector) {
  auto* entry = static_cast<duckdb_list_entry*>(duckdb_vector_get_data(vector));
  format::RowSelection elements;
  for (const uint32_t row : rows) {
    *entry++ = {elements.size(), static_cast<idx_t>(lists.value_length(row))};
    format::SelectRange(lists.value_offset(row), lists.value_length(row), &elements);
  }
  if (duckdb_list_vector_reserve(vector, elements.size()) == DuckDBError) throw std::bad_alloc();
  duckdb_list_vector_set_size(vector, elements.size());
  const HiveType element = type.kind == TypeKind::kList
                               ? type.children[0]
                               : HiveType{.kind = TypeKind::kStruct, .children = type.children};
  CopyToVector(*lists.values(), elements, element, duckdb_list_vector_get_child(vector));
}

void CopyValidity(const arrow::Array& array, Rows rows, duckdb_vector vector) {
  duckdb_vector_ensure_validity_writable(vector);
  uint64_t* const words = duckdb_vector_get_validity(vector);
  const uint8_t* const valid = array.null_bitmap_data();
  const int64_t offset = array.offset();
  if (AreAdjacent(rows)) {
    return arrow::internal::CopyBitmap(
        valid, offset + rows.front(), std::ssize(rows), reinterpret_cast<uint8_t*>(words), 0);
  }
  for (size_t first = 0; first < rows.size(); first += 64) {
    uint64_t word = UINT64_MAX;
    for (size_t i = std::min(first + 64, rows.size()); i-- > first;)
      word = word << 1 | uint64_t{arrow::bit_util::GetBit(valid, offset + rows[i])};
    words[first / 64] = word;
  }
}

void CopyStructs(const arrow::StructArray& array,
                 Rows rows,
                 const HiveType& type,
                 duckdb_vector vector) {
  for (int i = 0; i < array.num_fields(); ++i)
    CopyToVector(
        *array.field(i), rows, type.children[i], duckdb_struct_vector_get_child(vector, i));
  if (array.null_count() == 0) return;
  for (idx_t at = 0; at < rows.size(); ++at) {
    if (array.IsNull(rows[at])) StoreScalar(nullptr, type, vector, at);
  }
}

void CopyToVector(const arrow::Array& array,
                  Rows rows,
                  const HiveType& type,
                  duckdb_vector vector) {
  if (rows.empty()) return;
  if (type.kind == TypeKind::kUnion) return CopyToVector(array, rows, UnionAsStruct(type), vector);
  if (type.kind == TypeKind::kStruct)
    return CopyStructs(static_cast<const arrow::StructArray&>(array), rows, type, vector);
  if (!type.children.empty()) {
    CopyLists(static_cast<const arrow::ListArray&>(array), rows, type, vector);
  } else if (arrow::is_binary_like(array.type_id())) {
    const auto copy = type.kind == TypeKind::kChar ? CopyStrings<true> : CopyStrings<false>;
    copy(static_cast<const arrow::BinaryArray&>(array), rows, vector);
  } else {
    CopyFixedWidth(array, rows, type, duckdb_vector_get_data(vector));
  }
  if (array.null_count() > 0) CopyValidity(array, rows, vector);
}

}  // namespace

void VectorWriter::Write(const arrow::Array& array,
                         Rows rows,
                         const HiveType& type,
                         duckdb_vector vector) {
  if (array.type_id() != arrow::Type::DICTIONARY) return CopyToVector(array, rows, type, vector);
  const auto null = static_cast<sel_t>(array.data()->dictionary->length);
  if (entries_ != array.data()->dictionary) {
    entries_ = array.data()->dictionary;
    dictionary_ = SkepDuckdbExtension()->new_dictionary(null + 1);
    format::RowSelection all;
    format::SelectRange(0, null, &all);
    CopyToVector(arrow::StringArray(entries_), all, type, dictionary_->entries());
    StoreScalar(nullptr, type, dictionary_->entries(), null);
  }
  const auto* const from = array.data()->GetValues<uint8_t>(1);
  sel_t* const to = dictionary_->Attach(vector, rows.size());
  for (size_t i = 0; i < rows.size(); ++i) to[i] = from[rows[i]];
  if (array.null_count() == 0) return;
  const uint8_t* const valid = array.null_bitmap_data();
  for (size_t i = 0, offset = array.offset(); i < rows.size(); ++i)
    to[i] = arrow::bit_util::GetBit(valid, offset + rows[i]) ? to[i] : null;
}

}  // namespace skep::sql
