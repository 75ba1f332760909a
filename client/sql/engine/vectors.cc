#include "client/sql/engine/vectors.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <absl/cleanup/cleanup.h>
#include <arrow/api.h>

#include "storage/base/vectorized.h"
#include "storage/format/column_builder.h"
#include "storage/format/timestamp_type.h"

namespace skep::sql {
namespace {

using Runs = std::span<const table::RowRun>;

duckdb_type PrimitiveTypeId(TypeKind kind) {
  constexpr std::pair<TypeKind, duckdb_type> kTypes[] = {
      {TypeKind::kBoolean, DUCKDB_TYPE_BOOLEAN},
      {TypeKind::kTinyint, DUCKDB_TYPE_TINYINT},
      {TypeKind::kSmallint, DUCKDB_TYPE_SMALLINT},
      {TypeKind::kInt, DUCKDB_TYPE_INTEGER},
      {TypeKind::kBigint, DUCKDB_TYPE_BIGINT},
      {TypeKind::kFloat, DUCKDB_TYPE_FLOAT},
      {TypeKind::kDouble, DUCKDB_TYPE_DOUBLE},
      {TypeKind::kBinary, DUCKDB_TYPE_BLOB},
      {TypeKind::kDate, DUCKDB_TYPE_DATE},
      {TypeKind::kTimestamp, DUCKDB_TYPE_HUGEINT},
      {TypeKind::kTimestampLocalTz, DUCKDB_TYPE_HUGEINT}};
  for (const auto& [hive, duck] : kTypes) {
    if (hive == kind) return duck;
  }
  return DUCKDB_TYPE_VARCHAR;
}

duckdb_logical_type NewLogicalType(const HiveType& type) {
  if (type.kind == TypeKind::kUnion) return NewLogicalType(UnionAsStruct(type));
  if (type.kind == TypeKind::kDecimal)
    return duckdb_create_decimal_type(type.precision, type.scale);
  if (type.children.empty()) return duckdb_create_logical_type(PrimitiveTypeId(type.kind));
  std::vector<duckdb_logical_type> members;
  std::vector<const char*> names;
  for (const HiveType& child : type.children) members.push_back(NewLogicalType(child));
  for (const std::string& name : type.field_names) names.push_back(name.c_str());
  duckdb_logical_type result =
      type.kind == TypeKind::kList ? duckdb_create_list_type(members[0])
      : type.kind == TypeKind::kMap
          ? duckdb_create_map_type(members[0], members[1])
          : duckdb_create_struct_type(members.data(), names.data(), names.size());
  for (duckdb_logical_type& member : members) duckdb_destroy_logical_type(&member);
  return result;
}

// The bytes of a value that DuckDB holds as an integer, or 0.
int IntegerWidth(const HiveType& type) {
  switch (type.kind) {
    case TypeKind::kBoolean:
    case TypeKind::kTinyint:
      return 1;
    case TypeKind::kSmallint:
      return 2;
    case TypeKind::kInt:
    case TypeKind::kDate:
      return 4;
    case TypeKind::kBigint:
      return 8;
    case TypeKind::kDecimal:
      return type.precision <= 4 ? 2 : type.precision <= 9 ? 4 : type.precision <= 18 ? 8 : 16;
    default:
      return IsTimestamp(type) ? 16 : 0;
  }
}

// Both Arrow and DuckDB are little-endian here, so a narrower integer is a prefix of a wider one.
void StoreInteger(Int128 value, int width, void* data, idx_t row) {
  std::memcpy(static_cast<char*>(data) + row * width, &value, width);
}

// Of values of `From` bytes, keeps the first `To`.
template <size_t From, size_t To>
SKEP_VECTORIZED void CopyValues(const arrow::Array& array, Runs rows, void* data) {
  const auto* values = array.data()->GetValues<char>(1, array.offset() * From);
  auto* to = static_cast<char*>(data);
  for (const auto [first, length] : rows) {
    const char* const from = values + first * From;
    for (int64_t i = 0; i < length; ++i) std::memcpy(to + i * To, from + i * From, To);
    to += length * To;
  }
}

SKEP_VECTORIZED void WidenIndexes(const uint8_t* __restrict from, Runs rows, sel_t* __restrict to) {
  for (const auto [first, length] : rows) {
    for (int64_t i = 0; i < length; ++i) to[i] = from[first + i];
    to += length;
  }
}

// The C API cannot tell DuckDB the size of a dictionary, without which it makes no use of one. Its
// handles point to C++ objects, so this calls Vector::Dictionary if the library exports it.
void MakeDictionary(duckdb_vector vector,
                    idx_t size,
                    duckdb_selection_vector indexes,
                    idx_t count) {
  static const auto method =
      reinterpret_cast<void (*)(duckdb_vector, idx_t, duckdb_selection_vector, idx_t)>(
          duckdb_library.FindOptional("_ZN6duckdb6Vector10DictionaryEmRKNS_15SelectionVectorEm"));
  if (method == nullptr) return duckdb_slice_vector(vector, indexes, count);
  method(vector, size, indexes, count);
}

template <class T>
bool Widen(const void* data, std::span<int64_t> out) {
  std::copy_n(static_cast<const T*>(data), out.size(), out.begin());
  return true;
}

// DuckDB expects the fields of a null struct to be null too.
void SetNull(const HiveType& type, duckdb_vector vector, idx_t row) {
  if (type.kind == TypeKind::kUnion) return SetNull(UnionAsStruct(type), vector, row);
  duckdb_vector_ensure_validity_writable(vector);
  duckdb_validity_set_row_invalid(duckdb_vector_get_validity(vector), row);
  for (size_t i = 0; i < type.field_names.size(); ++i) {
    SetNull(type.children[i], duckdb_struct_vector_get_child(vector, i), row);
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

template <bool kTrim>
void CopyStrings(const arrow::BinaryArray& array, Runs rows, duckdb_vector vector) {
  auto* const strings = static_cast<duckdb_string_t*>(duckdb_vector_get_data(vector));
  const int32_t* const offsets = array.raw_value_offsets();
  const auto* const bytes = reinterpret_cast<const char*>(array.raw_data());
  // A load of fixed size is faster than a copy of the string's own length. It must stay inside.
  const auto whole_loads = static_cast<size_t>(
      std::max<int64_t>(offsets[array.length()] - int64_t{sizeof(InlinedString)}, 0));
  idx_t at = 0;
  for (const auto [first, length] : rows) {
    for (int64_t row = first; row < first + length; ++row, ++at) {
      const size_t start = offsets[row];
      size_t size = offsets[row + 1] - start;
      while (kTrim && size > 0 && bytes[start + size - 1] == ' ') --size;
      if (size > kInlineBytes || start - kLengthBytes >= whole_loads) [[unlikely]] {
        duckdb_unsafe_vector_assign_string_element_len(
            vector, at, size > 0 ? bytes + start : "", size);
        continue;
      }
      InlinedString value, mask;
      std::memcpy(&value, bytes + start - kLengthBytes, sizeof(value));
      std::memcpy(&mask, kTextMasks[size].data(), sizeof(mask));
      value = (value & mask) | InlinedString{static_cast<uint32_t>(size)};
      std::memcpy(&strings[at], &value, sizeof(value));
    }
  }
}

void CopyLists(const arrow::ListArray& lists,
               Runs rows,
               const HiveType& type,
               duckdb_vector vector) {
  auto* entry = static_cast<duckdb_list_entry*>(duckdb_vector_get_data(vector));
  std::vector<table::RowRun> elements;
  idx_t count = 0;
  for (const auto [first, length] : rows) {
    for (int64_t row = first; row < first + length; ++row, count += (entry++)->length) {
      *entry = {count, static_cast<idx_t>(lists.value_length(row))};
      table::AppendRun(lists.value_offset(row), lists.value_length(row), &elements);
    }
  }
  if (duckdb_list_vector_reserve(vector, count) == DuckDBError) throw std::bad_alloc();
  duckdb_list_vector_set_size(vector, count);
  const HiveType element = type.kind == TypeKind::kList
                               ? type.children[0]
                               : HiveType{.kind = TypeKind::kStruct, .children = type.children};
  CopyToVector(*lists.values(), elements, element, duckdb_list_vector_get_child(vector));
}

// Calls `visit(row, at)`, where `at` counts from 0.
template <class Visit>
void ForEachRow(Runs rows, const Visit& visit) {
  idx_t at = 0;
  for (const auto [first, length] : rows) {
    for (int64_t row = first; row < first + length; ++row) visit(row, at++);
  }
}

// DuckDB then filters and groups by each entry once, not by each row.
void CopyDictionary(const arrow::DictionaryArray& array,
                    Runs rows,
                    const HiveType& type,
                    duckdb_vector vector) {
  const table::RowRun entries{0, array.dictionary()->length()};
  CopyToVector(*array.dictionary(), {&entries, 1}, type, vector);
  idx_t size = entries.length, count = 0;
  for (const table::RowRun& run : rows) count += run.length;
  duckdb_selection_vector selection = duckdb_create_selection_vector(count);
  const absl::Cleanup destroy = [selection] { duckdb_destroy_selection_vector(selection); };
  sel_t* const indexes = duckdb_selection_vector_get_data_ptr(selection);
  WidenIndexes(array.data()->GetValues<uint8_t>(1), rows, indexes);
  if (array.null_count() > 0) {
    SetNull(type, vector, size++);
    ForEachRow(rows, [&](int64_t row, idx_t at) {
      if (array.IsNull(row)) indexes[at] = static_cast<sel_t>(entries.length);
    });
  }
  MakeDictionary(vector, size, selection, count);
}

void CopyFixedWidth(const arrow::Array& array, Runs rows, const HiveType& type, void* data) {
  if (type.kind == TypeKind::kBoolean) {
    const auto& flags = static_cast<const arrow::BooleanArray&>(array);
    return ForEachRow(
        rows, [&](int64_t row, idx_t at) { static_cast<bool*>(data)[at] = flags.Value(row); });
  }
  if (IsTimestamp(type)) {
    const format::TimestampReader times(array);
    return ForEachRow(rows, [&](int64_t row, idx_t at) {
      const WallTime time = times.At(row);
      StoreInteger(Int128{time.us} * 1000 + time.sub, sizeof(Int128), data, at);
    });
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

}  // namespace

LogicalType MakeLogicalType(const HiveType& type) { return LogicalType(NewLogicalType(type)); }

void CopyToVector(const arrow::Array& array,
                  Runs rows,
                  const HiveType& type,
                  duckdb_vector vector) {
  if (rows.empty()) return;
  if (type.kind == TypeKind::kUnion) return CopyToVector(array, rows, UnionAsStruct(type), vector);
  if (array.type_id() == arrow::Type::DICTIONARY)
    return CopyDictionary(static_cast<const arrow::DictionaryArray&>(array), rows, type, vector);
  if (type.kind == TypeKind::kStruct) {
    for (int i = 0; i < array.num_fields(); ++i) {
      const auto& field = static_cast<const arrow::StructArray&>(array).field(i);
      CopyToVector(*field, rows, type.children[i], duckdb_struct_vector_get_child(vector, i));
    }
  } else if (!type.children.empty()) {
    CopyLists(static_cast<const arrow::ListArray&>(array), rows, type, vector);
  } else if (arrow::is_binary_like(array.type_id())) {
    const auto copy = type.kind == TypeKind::kChar ? CopyStrings<true> : CopyStrings<false>;
    copy(static_cast<const arrow::BinaryArray&>(array), rows, vector);
  } else {
    CopyFixedWidth(array, rows, type, duckdb_vector_get_data(vector));
  }
  if (array.null_count() == 0) return;
  ForEachRow(rows, [&](int64_t row, idx_t at) {
    if (array.IsNull(row)) SetNull(type, vector, at);
  });
}

void StoreScalar(const Scalar* value, const HiveType& type, duckdb_vector vector, idx_t row) {
  void* data = duckdb_vector_get_data(vector);
  if (value == nullptr) {
    SetNull(type, vector, row);
  } else if (const int width = IntegerWidth(type); width > 0) {
    StoreInteger(value->integer, width, data, row);
  } else if (type.kind == TypeKind::kFloat) {
    static_cast<float*>(data)[row] = static_cast<float>(value->real);
  } else if (type.kind == TypeKind::kDouble) {
    static_cast<double*>(data)[row] = value->real;
  } else {
    const std::string& text = value->text;
    duckdb_unsafe_vector_assign_string_element_len(vector, row, text.data(), text.size());
  }
}

VectorReader::VectorReader(duckdb_vector vector, const HiveType& type)
    : kind_(type.kind),
      width_(IntegerWidth(type)),
      data_(duckdb_vector_get_data(vector)),
      validity_(duckdb_vector_get_validity(vector)) {
  if (kind_ == TypeKind::kList) {
    children_.emplace_back(duckdb_list_vector_get_child(vector), type.children[0]);
    return;
  }
  if (kind_ == TypeKind::kMap) vector = duckdb_list_vector_get_child(vector);
  for (const HiveType& child : (kind_ == TypeKind::kUnion ? UnionAsStruct(type) : type).children) {
    children_.emplace_back(duckdb_struct_vector_get_child(vector, children_.size()), child);
  }
}

Int128 VectorReader::Integer(idx_t row) const {
  switch (width_) {
    case 1:
      return static_cast<const int8_t*>(data_)[row];
    case 2:
      return static_cast<const int16_t*>(data_)[row];
    case 4:
      return static_cast<const int32_t*>(data_)[row];
    case 8:
      return static_cast<const int64_t*>(data_)[row];
    default:
      Int128 value = 0;
      std::memcpy(&value, static_cast<const duckdb_hugeint*>(data_) + row, sizeof(value));
      return value;
  }
}

bool VectorReader::LoadNarrow(std::span<int64_t> out) const {
  if (width_ == 1) return Widen<int8_t>(data_, out);
  if (width_ == 2) return Widen<int16_t>(data_, out);
  if (width_ == 4) return Widen<int32_t>(data_, out);
  if (width_ == 8) return Widen<int64_t>(data_, out);
  const auto* const values = static_cast<const duckdb_hugeint*>(data_);
  int64_t beyond = 0;
  for (size_t i = 0; i < out.size(); ++i) {
    out[i] = static_cast<int64_t>(values[i].lower);
    beyond |= values[i].upper ^ out[i] >> 63;
  }
  return beyond == 0;
}

double VectorReader::Real(idx_t row) const {
  return kind_ == TypeKind::kFloat ? static_cast<const float*>(data_)[row]
                                   : static_cast<const double*>(data_)[row];
}

std::string_view VectorReader::Text(idx_t row) const {
  duckdb_string_t& text = static_cast<duckdb_string_t*>(data_)[row];
  return {duckdb_string_t_data(&text), duckdb_string_t_length(text)};
}

void VectorReader::Load(idx_t row, Scalar* value) const {
  if (width_ > 0) {
    value->integer = Integer(row);
  } else if (IsFloating({kind_})) {
    value->real = Real(row);
  } else {
    value->text = Text(row);
  }
}

bool VectorReader::AppendTo(idx_t row, format::ColumnBuilder& builder) const {
  if (IsNull(row)) {
    builder.AppendNull();
    return true;
  }
  if (!children_.empty()) return AppendNested(row, builder);
  const Int128 integer = width_ > 0 ? Integer(row) : 0;
  switch (kind_) {
    case TypeKind::kBoolean:
      builder.AppendBoolean(integer != 0);
      return true;
    case TypeKind::kFloat:
    case TypeKind::kDouble:
      builder.AppendDouble(Real(row));
      return true;
    case TypeKind::kDecimal:
      return builder.AppendDecimal(format::ToDecimal128(integer));
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz: {
      const std::optional<WallTime> time = ToWallTime(integer);
      return time && builder.AppendTime(*time);
    }
    default:
      return width_ > 0 ? builder.AppendInteger(static_cast<int64_t>(integer))
                        : builder.AppendText(Text(row), Strictness::kAsHive);
  }
}

bool VectorReader::AppendNested(idx_t row, format::ColumnBuilder& builder) const {
  if (kind_ == TypeKind::kUnion) {
    const auto tag = static_cast<size_t>(children_[0].Integer(row));
    return children_[tag + 1].AppendTo(row, builder.BeginUnion(tag));
  }
  const duckdb_list_entry range = kind_ == TypeKind::kStruct
                                      ? duckdb_list_entry{row, 1}
                                      : static_cast<const duckdb_list_entry*>(data_)[row];
  for (size_t child = 0; child < children_.size(); ++child) {
    for (idx_t i = range.offset; i < range.offset + range.length; ++i) {
      if (!children_[child].AppendTo(i, builder.child(child))) return false;
    }
  }
  builder.EndNested();
  return true;
}

}  // namespace skep::sql
