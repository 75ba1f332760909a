#include "client/sql/engine/vectors.h"

#include <array>
#include <cstring>

#include <arrow/api.h>

#include "storage/format/timestamp_type.h"

namespace skep::sql {
namespace {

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

template <size_t Width>
void CopyDecimals(const uint8_t* from, int64_t count, void* to) {
  for (int64_t i = 0; i < count; ++i) {
    std::memcpy(static_cast<char*>(to) + i * Width, from + i * sizeof(Int128), Width);
  }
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

void CopyStrings(const arrow::BinaryArray& array,
                 int64_t first,
                 int64_t count,
                 bool trim,
                 duckdb_vector vector) {
  auto* strings = static_cast<duckdb_string_t*>(duckdb_vector_get_data(vector));
  constexpr size_t kInlineBytes = sizeof(strings->value.inlined.inlined);
  static constexpr auto kMasks = [] {
    std::array<unsigned __int128, kInlineBytes + 1> masks{};
    for (size_t i = 1; i < masks.size(); ++i) masks[i] = masks[i - 1] << 8 | 0xFF;
    return masks;
  }();
  const int32_t* offsets = array.raw_value_offsets() + first;
  const auto* bytes = reinterpret_cast<const char*>(array.raw_data());
  const char* end = bytes + offsets[count];
  for (int64_t i = 0; i < count; ++i) {
    std::string_view text(bytes + offsets[i], offsets[i + 1] - offsets[i]);
    if (trim) text = text.substr(0, text.find_last_not_of(' ') + 1);
    if (text.size() > kInlineBytes) {
      duckdb_unsafe_vector_assign_string_element_len(vector, i, text.data(), text.size());
      continue;
    }
    // A load of fixed size is faster than a copy of the string's own length.
    unsigned __int128 word = 0;
    if (end - text.data() >= static_cast<ptrdiff_t>(sizeof(word))) {
      std::memcpy(&word, text.data(), sizeof(word));
      word &= kMasks[text.size()];
    } else {
      text.copy(reinterpret_cast<char*>(&word), text.size());
    }
    word = word << 32 | text.size();
    std::memcpy(&strings[i], &word, sizeof(word));
  }
}

void CopyLists(const arrow::ListArray& lists,
               int64_t first,
               int64_t count,
               const HiveType& type,
               duckdb_vector vector) {
  const int32_t start = lists.value_offset(first);
  const int32_t elements = lists.value_offset(first + count) - start;
  auto* entries = static_cast<duckdb_list_entry*>(duckdb_vector_get_data(vector));
  for (int64_t i = 0; i < count; ++i) {
    entries[i].offset = lists.value_offset(first + i) - start;
    entries[i].length = lists.value_length(first + i);
  }
  if (duckdb_list_vector_reserve(vector, elements) == DuckDBError) throw std::bad_alloc();
  duckdb_list_vector_set_size(vector, elements);
  const HiveType element = type.kind == TypeKind::kList
                               ? type.children[0]
                               : HiveType{.kind = TypeKind::kStruct, .children = type.children};
  CopyToVector(*lists.values(), start, elements, element, duckdb_list_vector_get_child(vector));
}

void CopyFixedWidth(
    const arrow::Array& array, int64_t first, int64_t count, const HiveType& type, void* data) {
  if (type.kind == TypeKind::kBoolean) {
    const auto& booleans = static_cast<const arrow::BooleanArray&>(array);
    for (int64_t i = 0; i < count; ++i) static_cast<bool*>(data)[i] = booleans.Value(first + i);
    return;
  }
  if (IsTimestamp(type)) {
    const format::TimestampReader times(array);
    for (int64_t i = 0; i < count; ++i) {
      const WallTime time = times.At(first + i);
      StoreInteger(Int128{time.us} * 1000 + time.sub, sizeof(Int128), data, i);
    }
    return;
  }
  const int width = array.type()->byte_width();
  const auto* values = array.data()->GetValues<uint8_t>(1, (array.offset() + first) * width);
  switch (type.kind == TypeKind::kDecimal ? IntegerWidth(type) : 0) {
    case 2:
      return CopyDecimals<2>(values, count, data);
    case 4:
      return CopyDecimals<4>(values, count, data);
    case 8:
      return CopyDecimals<8>(values, count, data);
    default:
      std::memcpy(data, values, count * width);
  }
}

}  // namespace

LogicalType MakeLogicalType(const HiveType& type) { return LogicalType(NewLogicalType(type)); }

void CopyToVector(const arrow::Array& array,
                  int64_t first,
                  int64_t count,
                  const HiveType& type,
                  duckdb_vector vector) {
  if (count == 0) return;
  if (type.kind == TypeKind::kUnion) {
    return CopyToVector(array, first, count, UnionAsStruct(type), vector);
  }
  if (type.kind == TypeKind::kStruct) {
    for (int i = 0; i < array.num_fields(); ++i) {
      const auto& field = static_cast<const arrow::StructArray&>(array).field(i);
      CopyToVector(
          *field, first, count, type.children[i], duckdb_struct_vector_get_child(vector, i));
    }
  } else if (!type.children.empty()) {
    CopyLists(static_cast<const arrow::ListArray&>(array), first, count, type, vector);
  } else if (arrow::is_binary_like(array.type_id())) {
    const bool trim = type.kind == TypeKind::kChar;
    CopyStrings(static_cast<const arrow::BinaryArray&>(array), first, count, trim, vector);
  } else {
    CopyFixedWidth(array, first, count, type, duckdb_vector_get_data(vector));
  }
  if (array.null_count() == 0) return;
  for (int64_t i = 0; i < count; ++i) {
    if (array.IsNull(first + i)) SetNull(type, vector, i);
  }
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
      return builder.AppendDecimal(ToDecimal128(integer));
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
