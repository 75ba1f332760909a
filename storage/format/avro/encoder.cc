#include <algorithm>
#include <set>

#include <arrow/api.h>

#include "storage/format/avro/binary.h"
#include "storage/format/avro/records.h"
#include "storage/format/file_errors.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/value_text.h"

namespace skep::format {
namespace {

class AvroEncoder {
 public:
  explicit AvroEncoder(std::string* out) : out_(out) {}

  // Why the output is not valid; empty if it is.
  const std::string& problem() const { return problem_; }

  void Value(const arrow::Array& array, int64_t row, const HiveType& type, const AvroType& avro) {
    if (avro.kind == AvroKind::kUnion) return Branch(array, row, type, avro);
    if (array.IsNull(row) != (avro.kind == AvroKind::kNull))
      problem_ = array.IsNull(row) ? "the Avro schema does not allow NULL here"
                                   : "the Avro schema allows only NULL here";
    if (array.IsNull(row)) return;
    if (IsPrimitive(type)) return Primitive(array, row, type, avro);
    if (type.kind != TypeKind::kStruct)
      return Elements(static_cast<const arrow::ListArray&>(array), row, type, *avro.children[0]);
    for (int i = 0; i < array.num_fields(); ++i)
      Value(*static_cast<const arrow::StructArray&>(array).field(i),
            row,
            type.children[i],
            *avro.fields[i].type);
  }

 private:
  void Branch(const arrow::Array& array, int64_t row, const HiveType& type, const AvroType& avro) {
    const bool tagged = type.kind == TypeKind::kUnion && array.IsValid(row);
    const int tag =
        tagged ? static_cast<const arrow::StructArray&>(array).field(0)->data()->GetValues<uint8_t>(
                     1)[row]
               : 0;
    int64_t branch = 0;  // if none fits, the last one reports it
    for (int passed = 0; branch + 1 < std::ssize(avro.children); ++branch) {
      if ((avro.children[branch]->kind == AvroKind::kNull) == array.IsNull(row) && passed++ == tag)
        break;
    }
    AppendAvroLong(branch, out_);
    if (!tagged) return Value(array, row, type, *avro.children[branch]);
    Value(*static_cast<const arrow::StructArray&>(array).field(tag + 1),
          row,
          type.children[tag],
          *avro.children[branch]);
  }

  void Elements(const arrow::ListArray& list,
                int64_t row,
                const HiveType& type,
                const AvroType& element) {
    if (list.value_length(row) > 0) AppendAvroLong(list.value_length(row), out_);
    std::set<std::string_view> keys;
    for (int64_t i = list.value_offset(row); i < list.value_offset(row + 1); ++i) {
      if (type.kind == TypeKind::kList) {
        Value(*list.values(), i, type.children[0], element);
        continue;
      }
      const auto& map = static_cast<const arrow::MapArray&>(list);
      const std::string_view key = static_cast<const arrow::StringArray&>(*map.keys()).GetView(i);
      // Released versions of Skep read a key only up to a NUL.
      if (!keys.insert(key).second || key.find('\0') != std::string_view::npos)
        problem_ = "a map key occurs twice or contains a NUL byte";
      AppendAvroString(key, out_);
      Value(*map.items(), i, type.children[1], element);
    }
    AppendAvroLong(0, out_);
  }

  void Primitive(const arrow::Array& array,
                 int64_t row,
                 const HiveType& type,
                 const AvroType& avro) {
    const arrow::ArrayData& data = *array.data();
    std::string bytes;
    switch (type.kind) {
      case TypeKind::kBoolean:
        return out_->push_back(static_cast<const arrow::BooleanArray&>(array).Value(row) ? 1 : 0);
      case TypeKind::kTinyint:
        return AppendAvroLong(data.GetValues<int8_t>(1)[row], out_);
      case TypeKind::kSmallint:
        return AppendAvroLong(data.GetValues<int16_t>(1)[row], out_);
      case TypeKind::kInt:
      case TypeKind::kDate:
        return AppendAvroLong(data.GetValues<int32_t>(1)[row], out_);
      case TypeKind::kBigint:
        return AppendAvroLong(data.GetValues<int64_t>(1)[row], out_);
      case TypeKind::kFloat:
        return AppendAvroFloating(data.GetValues<float>(1)[row], out_);
      case TypeKind::kDouble:
        return AppendAvroFloating(data.GetValues<double>(1)[row], out_);
      case TypeKind::kTimestamp: {
        const WallTime time = TimestampReader(array).At(row);
        if (time.us % 1000 != 0 || time.sub != 0)
          problem_ = "Avro tables store timestamps in whole milliseconds";
        return AppendAvroLong(time.us / 1000, out_);
      }
      case TypeKind::kDecimal:
        bytes = static_cast<const arrow::Decimal128Array&>(array).GetView(row);
        std::ranges::reverse(bytes);
        return AppendAvroString(bytes, out_);
      default:
        AppendValueText(array, row, type, &bytes);
        return EncodeBytes(bytes, avro);
    }
  }

  void EncodeBytes(const std::string& bytes, const AvroType& avro) {
    if (avro.kind == AvroKind::kEnum) {
      const auto symbol = std::ranges::find(avro.symbols, bytes);
      if (symbol == avro.symbols.end())
        problem_ = QuotedValue(bytes) + " is not one of " + Printable(JoinText(avro.symbols, ", "));
      AppendAvroLong(symbol - avro.symbols.begin(), out_);
    } else if (avro.kind == AvroKind::kFixed) {
      if (std::ssize(bytes) != avro.size)
        problem_ = "the Avro schema needs exactly " + std::to_string(avro.size) + " bytes";
      *out_ += bytes;
    } else {
      AppendAvroString(bytes, out_);
    }
  }

  std::string* const out_;
  std::string problem_;
};

}  // namespace

absl::Status EncodeAvroRecord(const arrow::RecordBatch& rows,
                              int64_t row,
                              const std::vector<Column>& columns,
                              const AvroType& record,
                              std::string* out) {
  const size_t start = out->size();
  AvroEncoder encoder(out);
  for (int i = 0; i < rows.num_columns(); ++i) {
    encoder.Value(*rows.column(i), row, columns[i].type, *record.fields[i].type);
    if (encoder.problem().empty()) continue;
    out->resize(start);
    return UnstorableValue(columns[i].name, row, encoder.problem());
  }
  return absl::OkStatus();
}

}  // namespace skep::format
