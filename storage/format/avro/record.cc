#include "storage/format/avro/record.h"

#include <algorithm>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/file_errors.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/value_text.h"

// libavro's accessors are macros that expand to C.
// NOLINTBEGIN(modernize-use-nullptr,google-readability-casting)
namespace skep::format {
namespace {

bool DecodeInteger(int64_t stored,
                   const AvroType& type,
                   const StoredTime& time,
                   ColumnBuilder& out) {
  if (type.hive.kind == TypeKind::kTimestamp) {
    if (__builtin_mul_overflow(stored, type.micros_per_unit, &stored)) return false;
    const std::optional<int64_t> micros = type.local ? stored : time.Micros(stored);
    return micros && out.AppendTime({.us = *micros});
  }
  const std::optional<int64_t> value =
      type.hive.kind == TypeKind::kDate ? time.Day(stored) : stored;
  return value && out.AppendInteger(*value);
}

bool DecodeBytes(const void* bytes, size_t size, ColumnBuilder& out) {
  if (out.type().kind != TypeKind::kDecimal) {
    return out.AppendText({static_cast<const char*>(bytes), size});
  }
  const auto unscaled = arrow::Decimal128::FromBigEndian(
      static_cast<const uint8_t*>(bytes), static_cast<int32_t>(std::min<size_t>(size, 17)));
  return unscaled.ok() && out.AppendDecimal(*unscaled);
}

bool DecodePrimitive(const avro_value_t& value,
                     const AvroType& type,
                     const StoredTime& time,
                     ColumnBuilder& out) {
  int32_t small = 0;
  int64_t large = 0;
  float single = 0;
  double twice = 0;
  const void* bytes = nullptr;
  const char* text = nullptr;
  size_t size = 0;
  switch (avro_value_get_type(&value)) {
    case AVRO_BOOLEAN:
      avro_value_get_boolean(&value, &small);
      out.AppendBoolean(small != 0);
      return true;
    case AVRO_INT32:
      return avro_value_get_int(&value, &small) == 0 && DecodeInteger(small, type, time, out);
    case AVRO_INT64:
      return avro_value_get_long(&value, &large) == 0 && DecodeInteger(large, type, time, out);
    case AVRO_FLOAT:
      avro_value_get_float(&value, &single);
      out.AppendDouble(single);
      return true;
    case AVRO_DOUBLE:
      avro_value_get_double(&value, &twice);
      out.AppendDouble(twice);
      return true;
    case AVRO_BYTES:
      return avro_value_get_bytes(&value, &bytes, &size) == 0 && DecodeBytes(bytes, size, out);
    case AVRO_FIXED:
      return avro_value_get_fixed(&value, &bytes, &size) == 0 && DecodeBytes(bytes, size, out);
    case AVRO_STRING:  // the size includes a terminating NUL
      return avro_value_get_string(&value, &text, &size) == 0 && size > 0 &&
             out.AppendText({text, size - 1});
    case AVRO_ENUM: {
      avro_value_get_enum(&value, &small);
      const avro_schema_t schema = avro_value_get_schema(&value);
      return small >= 0 && small < avro_schema_enum_number_of_symbols(schema) &&
             out.AppendText(avro_schema_enum_get(schema, small));
    }
    default:
      return false;
  }
}

bool DecodeValue(avro_value_t value,
                 const AvroType& type,
                 const StoredTime& time,
                 ColumnBuilder& out) {
  if (avro_value_get_type(&value) == AVRO_UNION) {
    const avro_value_t whole = value;
    if (avro_value_get_current_branch(&whole, &value) != 0) return false;
  }
  if (avro_value_get_type(&value) == AVRO_NULL) {
    out.AppendNull();
    return true;
  }
  if (IsPrimitive(type.hive)) return DecodePrimitive(value, type, time, out);
  const bool is_struct = type.hive.kind == TypeKind::kStruct;
  size_t size = 0;
  if (avro_value_get_size(&value, &size) != 0) return false;
  if (is_struct && size != type.children.size()) return false;
  for (size_t i = 0; i < size; ++i) {
    avro_value_t element;
    const char* key = "";
    if (avro_value_get_by_index(&value, i, &element, &key) != 0) return false;
    if (type.hive.kind == TypeKind::kMap && !out.child(0).AppendText(key)) return false;
    const size_t child = is_struct ? i : type.children.size() - 1;
    if (!DecodeValue(element, type.children[child], time, out.child(child))) return false;
  }
  out.EndNested();
  return true;
}

// The Encode functions return 0 or an errno value, as libavro does.
int EncodePrimitive(const arrow::Array& array,
                    int64_t row,
                    const HiveType& type,
                    avro_value_t* out) {
  const arrow::ArrayData& data = *array.data();
  std::string bytes;
  switch (type.kind) {
    case TypeKind::kBoolean:
      return avro_value_set_boolean(out, static_cast<const arrow::BooleanArray&>(array).Value(row));
    case TypeKind::kTinyint:
      return avro_value_set_int(out, data.GetValues<int8_t>(1)[row]);
    case TypeKind::kSmallint:
      return avro_value_set_int(out, data.GetValues<int16_t>(1)[row]);
    case TypeKind::kInt:
    case TypeKind::kDate:
      return avro_value_set_int(out, data.GetValues<int32_t>(1)[row]);
    case TypeKind::kBigint:
      return avro_value_set_long(out, data.GetValues<int64_t>(1)[row]);
    case TypeKind::kFloat:
      return avro_value_set_float(out, data.GetValues<float>(1)[row]);
    case TypeKind::kDouble:
      return avro_value_set_double(out, data.GetValues<double>(1)[row]);
    case TypeKind::kTimestamp: {
      const WallTime time = TimestampReader(array).At(row);
      if (time.us % 1000 == 0 && time.sub == 0) return avro_value_set_long(out, time.us / 1000);
      avro_set_error("Avro tables store timestamps in whole milliseconds");
      return ERANGE;
    }
    case TypeKind::kDecimal:
      bytes = static_cast<const arrow::Decimal128Array&>(array).GetView(row);
      std::ranges::reverse(bytes);
      return avro_value_set_bytes(out, bytes.data(), bytes.size());
    default:
      AppendValueText(array, row, type, &bytes);
      return type.kind == TypeKind::kBinary
                 ? avro_value_set_bytes(out, bytes.data(), bytes.size())
                 : avro_value_set_string_len(out, bytes.c_str(), bytes.size() + 1);
  }
}

int EncodeValue(const arrow::Array& array, int64_t row, const HiveType& type, avro_value_t* slot);

int EncodeElement(const arrow::ListArray& list,
                  int64_t index,
                  const HiveType& type,
                  avro_value_t* out) {
  avro_value_t slot;
  if (type.kind == TypeKind::kList) {
    const int error = avro_value_append(out, &slot, nullptr);
    return error != 0 ? error : EncodeValue(*list.values(), index, type.children[0], &slot);
  }
  const auto& map = static_cast<const arrow::MapArray&>(list);
  std::string key;
  AppendValueText(*map.keys(), index, type.children[0], &key);
  int is_new = 0;
  if (key.find('\0') == std::string::npos)
    avro_value_add(out, key.c_str(), &slot, nullptr, &is_new);
  if (is_new != 0) return EncodeValue(*map.items(), index, type.children[1], &slot);
  avro_set_error("a map key occurs twice or contains a NUL byte");
  return EINVAL;
}

int EncodeValue(const arrow::Array& array, int64_t row, const HiveType& type, avro_value_t* slot) {
  avro_value_t value;
  int error = avro_value_set_branch(slot, array.IsNull(row) ? 0 : 1, &value);
  if (error != 0 || array.IsNull(row)) return error;
  if (IsPrimitive(type)) return EncodePrimitive(array, row, type, &value);
  if (type.kind == TypeKind::kStruct) {
    const auto& fields = static_cast<const arrow::StructArray&>(array);
    for (int i = 0; i < fields.num_fields() && error == 0; ++i) {
      avro_value_t field;
      avro_value_get_by_index(&value, i, &field, nullptr);
      error = EncodeValue(*fields.field(i), row, type.children[i], &field);
    }
    return error;
  }
  const auto& list = static_cast<const arrow::ListArray&>(array);
  for (int64_t i = list.value_offset(row); i < list.value_offset(row + 1) && error == 0; ++i) {
    error = EncodeElement(list, i, type, &value);
  }
  return error;
}

}  // namespace

absl::StatusOr<std::unique_ptr<AvroRecord>> AvroRecord::Make(const std::string& path,
                                                             const std::string& schema) {
  std::unique_ptr<AvroRecord> record(new AvroRecord);
  record->path_ = path;
  SKEP_ASSIGN_OR_RETURN(record->type_, ParseAvroSchema(path, schema));
  const HiveType& row = record->type_.hive;
  for (size_t i = 0; i < row.children.size(); ++i) {
    record->columns_.push_back({.name = AsciiLower(row.field_names[i]), .type = row.children[i]});
  }
  avro_schema_t parsed = nullptr;
  if (avro_schema_from_json_length(schema.data(), schema.size(), &parsed) == 0) {
    const absl::Cleanup free_schema = [parsed] { avro_schema_decref(parsed); };
    std::optional<AvroLayout> layout = AvroLayout::Of(parsed);
    if (!layout) return UnsupportedFile(path, "the Avro schema is recursive or too large");
    record->layout_ = *std::move(layout);
    if (avro_value_iface_t* interface = avro_generic_class_from_schema(parsed)) {
      avro_generic_value_new(interface, &record->value_);
      avro_value_iface_decref(interface);
    }
  }
  if (record->value_.self != nullptr) return record;
  return UnsupportedFile(path, std::string("invalid Avro schema: ") + avro_strerror());
}

AvroRecord::~AvroRecord() {
  if (value_.self != nullptr) avro_value_decref(&value_);
}

absl::Status AvroRecord::Decode(std::string_view bytes,
                                int64_t count,
                                const StoredTime& time,
                                BatchBuilder& rows) {
  if (!layout_.Matches(bytes, count))
    return DamagedFile(path_, "the records of a block do not fit its size or the schema");
  const avro_reader_t reader = avro_reader_memory(bytes.data(), std::ssize(bytes));
  const absl::Cleanup free_reader = [reader] { avro_reader_free(reader); };
  for (int64_t row = 0; row < count; ++row) {
    if (avro_value_read(reader, &value_) != 0) return DamagedFile(path_, avro_strerror());
    for (size_t i = 0; i < columns_.size(); ++i) {
      avro_value_t field;
      if (avro_value_get_by_index(&value_, i, &field, nullptr) == 0 &&
          DecodeValue(field, type_.children[i], time, rows.column(i))) {
        continue;
      }
      return Annotate(
          UnstorableValue(columns_[i].name, row, "not a valid " + columns_[i].type.ToString()),
          Printable(path_));
    }
  }
  return absl::OkStatus();
}

absl::Status AvroRecord::Encode(const arrow::RecordBatch& rows,
                                const std::vector<Column>& columns,
                                int64_t row,
                                std::string* out) {
  avro_value_reset(&value_);
  for (int i = 0; i < rows.num_columns(); ++i) {
    avro_value_t field;
    avro_value_get_by_index(&value_, i, &field, nullptr);
    if (EncodeValue(*rows.column(i), row, columns[i].type, &field) != 0) {
      return UnstorableValue(columns_[i].name, row, avro_strerror());
    }
  }
  size_t size = 0;
  avro_value_sizeof(&value_, &size);
  out->resize(out->size() + size);
  const avro_writer_t writer =
      avro_writer_memory(out->data() + out->size() - size, static_cast<int64_t>(size));
  const absl::Cleanup free_writer = [writer] { avro_writer_free(writer); };
  if (avro_value_write(writer, &value_) == 0) return absl::OkStatus();
  return MakeError(ErrorReason::kInternal, std::string("libavro: ") + avro_strerror());
}

}  // namespace skep::format
// NOLINTEND(modernize-use-nullptr,google-readability-casting)
