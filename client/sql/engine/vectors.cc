#include "client/sql/engine/vectors.h"

#include <algorithm>
#include <cstring>

#include <arrow/api.h>
#include <arrow/util/basic_decimal.h>

#include "storage/format/column_builder.h"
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

// Both Arrow and DuckDB are little-endian here, so a narrower integer is a prefix of a wider one.
void StoreInteger(Int128 value, int width, void* data, idx_t row) {
  std::memcpy(static_cast<char*>(data) + row * width, &value, width);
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

}  // namespace

LogicalType MakeLogicalType(const HiveType& type) { return LogicalType(NewLogicalType(type)); }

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
  const auto& text = static_cast<const duckdb_string_t*>(data_)[row].value;
  const size_t size = text.inlined.length;
  return {size <= sizeof(text.inlined.inlined) ? text.inlined.inlined : text.pointer.ptr, size};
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

// What DuckDB holds for a null is arbitrary.
template <class ValueAt>
std::shared_ptr<arrow::Buffer> VectorReader::BufferOf(idx_t size, const ValueAt& value_at) const {
  std::vector<decltype(value_at(0))> values(size);
  for (idx_t row = 0; row < size; ++row) {
    if (!IsNull(row)) values[row] = value_at(row);
  }
  return arrow::Buffer::FromVector(std::move(values));
}

bool VectorReader::AddTimeFields(idx_t size, arrow::ArrayData& data) const {
  bool fits = true;
  std::vector<int16_t> nanos(size);
  const auto micros = BufferOf(size, [&](idx_t row) {
    const std::optional<WallTime> time = ToWallTime(Integer(row));
    fits &= time.has_value();
    nanos[row] = time ? time->sub : int16_t{0};
    return time ? time->us : 0;
  });
  for (const auto& buffer : {micros, arrow::Buffer::FromVector(std::move(nanos))}) {
    const auto& field = format::TimestampStorage()->fields()[data.child_data.size()];
    data.child_data.push_back(
        arrow::ArrayData::Make(field->type(), data.length, {nullptr, buffer}, 0));
  }
  return fits;
}

bool VectorReader::AddTextBuffers(idx_t size, arrow::ArrayData& data) const {
  std::vector<int32_t> offsets(size + 1);
  size_t bytes = 0;
  for (idx_t row = 0; row < size; ++row)
    offsets[row + 1] = static_cast<int32_t>(bytes += IsNull(row) ? 0 : Text(row).size());
  if (bytes > INT32_MAX) return false;
  std::string text(bytes, '\0');
  for (idx_t row = 0; row < size; ++row) {
    if (!IsNull(row)) std::ranges::copy(Text(row), text.data() + offsets[row]);
  }
  data.buffers.push_back(arrow::Buffer::FromVector(std::move(offsets)));
  data.buffers.push_back(arrow::Buffer::FromString(std::move(text)));
  return true;
}

std::shared_ptr<arrow::ArrayData> VectorReader::ToArray(
    idx_t size, const std::shared_ptr<arrow::DataType>& type) const {
  const auto length = static_cast<int64_t>(size);
  std::shared_ptr<arrow::Buffer> valid;
  if (validity_ != nullptr)
    valid = arrow::Buffer::FromVector(std::vector(validity_, validity_ + (size + 63) / 64));
  const auto data = arrow::ArrayData::Make(type, length, {valid});
  bool fits = true;
  if (kind_ == TypeKind::kInt || kind_ == TypeKind::kFloat || kind_ == TypeKind::kDate) {
    data->buffers.push_back(BufferOf(size, [&](idx_t row) {
      int32_t bits = 0;
      std::memcpy(&bits, static_cast<const char*>(data_) + row * sizeof(bits), sizeof(bits));
      fits &= kind_ != TypeKind::kDate || (bits >= kMinDay && bits <= kMaxDay);
      return bits;
    }));
  } else if (kind_ == TypeKind::kBigint) {
    data->buffers.push_back(
        BufferOf(size, [&](idx_t row) { return static_cast<const int64_t*>(data_)[row]; }));
  } else if (kind_ == TypeKind::kDouble) {
    data->buffers.push_back(BufferOf(size, [&](idx_t row) { return Real(row); }));
  } else if (kind_ == TypeKind::kDecimal) {
    const Int128 limit = FromDecimal128(arrow::BasicDecimal128::GetScaleMultiplier(
        static_cast<const arrow::DecimalType&>(*type).precision()));
    data->buffers.push_back(BufferOf(size, [&](idx_t row) {
      const Int128 value = Integer(row);
      fits &= value < limit && value > -limit;
      return value;
    }));
  } else if (kind_ == TypeKind::kTimestamp || kind_ == TypeKind::kTimestampLocalTz) {
    fits = AddTimeFields(size, *data);
  } else if (kind_ == TypeKind::kString || kind_ == TypeKind::kBinary) {
    fits = AddTextBuffers(size, *data);
  } else {
    return nullptr;
  }
  if (data->GetNullCount() == 0) data->buffers[0] = nullptr;
  return fits ? data : nullptr;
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
