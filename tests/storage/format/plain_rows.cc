#include "tests/storage/format/plain_rows.h"

#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <arrow/array.h>
#include <arrow/builder.h>
#include <arrow/record_batch.h>
#include <arrow/util/decimal.h>

#include "storage/base/check.h"
#include "tests/storage/format/awkward_values.h"

namespace skep::testing {
namespace {

using Random = std::mt19937_64;

void MustBuild(const arrow::Status& status) { SKEP_CHECK(status.ok()); }
template <class T>
T MustBuild(arrow::Result<T> result) {
  SKEP_CHECK(result.ok());
  return *std::move(result);
}

std::shared_ptr<arrow::DataType> RandomArrowType(Random& random, int depth) {
  switch (Below(random, depth > 0 ? 14 : 11)) {
    case 0:
      return arrow::boolean();
    case 1:
      return arrow::int8();
    case 2:
      return arrow::int16();
    case 3:
      return arrow::int32();
    case 4:
      return arrow::int64();
    case 5:
      return arrow::float32();
    case 6:
      return arrow::float64();
    case 7:
      return arrow::utf8();
    case 8:
      return arrow::binary();
    case 9:
      return arrow::date32();
    case 10: {
      const auto precision = static_cast<int32_t>(1 + Below(random, 38));
      return arrow::decimal128(precision, static_cast<int32_t>(Below(random, precision + 1)));
    }
    case 11:
      return arrow::list(RandomArrowType(random, depth - 1));
    case 12:
      return arrow::map(arrow::int32(), RandomArrowType(random, depth - 1));
    default: {
      arrow::FieldVector fields;
      for (int64_t i = Below(random, 3); i >= 0; --i) {
        fields.push_back(arrow::field("f" + std::to_string(i), RandomArrowType(random, depth - 1)));
      }
      return arrow::struct_(std::move(fields));
    }
  }
}

// Values of one column. Children of null structs are null (the writer's fault W1).
class Values {
 public:
  Values(Random& random, const arrow::DataType& type)
      : random_(random),
        nulls_(Below(random, 4)),
        integers_(random,
                  type.id() == arrow::Type::INT8    ? 8
                  : type.id() == arrow::Type::INT16 ? 16
                  : type.id() == arrow::Type::INT64 ? 64
                                                    : 32),
        distinct_(1 + Below(random, 60)),
        length_(Below(random, 3) == 0 ? 2000 : 12) {
    if (type.id() == arrow::Type::MAP) {
      const auto& map = static_cast<const arrow::MapType&>(type);
      children_.emplace_back(random, *map.key_type());
      children_.back().nulls_ = 0;
      children_.emplace_back(random, *map.item_type());
    } else {
      for (const auto& field : type.fields()) children_.emplace_back(random, *field->type());
    }
  }

  void Append(arrow::ArrayBuilder* builder) {
    const bool null = nulls_ == 1   ? Below(random_, 5) == 0
                      : nulls_ == 2 ? Below(random_, 500) == 0
                                    : nulls_ == 3 && Below(random_, 40) != 0;
    if (null) return AppendNull(builder);
    switch (builder->type()->id()) {
      case arrow::Type::BOOL:
        return MustBuild(As<arrow::BooleanBuilder>(builder)->Append(Below(random_, 3) == 0));
      case arrow::Type::INT8:
        return MustBuild(
            As<arrow::Int8Builder>(builder)->Append(static_cast<int8_t>(integers_.Next())));
      case arrow::Type::INT16:
        return MustBuild(
            As<arrow::Int16Builder>(builder)->Append(static_cast<int16_t>(integers_.Next())));
      case arrow::Type::INT32:
        return MustBuild(
            As<arrow::Int32Builder>(builder)->Append(static_cast<int32_t>(integers_.Next())));
      case arrow::Type::INT64:
        return MustBuild(As<arrow::Int64Builder>(builder)->Append(integers_.Next()));
      case arrow::Type::DATE32:
        return MustBuild(As<arrow::Date32Builder>(builder)->Append(
            static_cast<int32_t>(Below(random_, 3'600'000) - 700'000)));
      case arrow::Type::FLOAT:
        return MustBuild(As<arrow::FloatBuilder>(builder)->Append(static_cast<float>(Real())));
      case arrow::Type::DOUBLE:
        return MustBuild(As<arrow::DoubleBuilder>(builder)->Append(Real()));
      case arrow::Type::STRING:
      case arrow::Type::BINARY:
        return MustBuild(As<arrow::BinaryBuilder>(builder)->Append(Text()));
      case arrow::Type::DECIMAL128:
        return MustBuild(As<arrow::Decimal128Builder>(builder)->Append(Decimal(*builder->type())));
      default:
        return AppendNested(builder);
    }
  }

 private:
  template <class Builder>
  static Builder* As(arrow::ArrayBuilder* builder) {
    return static_cast<Builder*>(builder);
  }

  static void AppendNull(arrow::ArrayBuilder* builder) {
    if (builder->type()->id() != arrow::Type::STRUCT) return MustBuild(builder->AppendNull());
    auto* structs = As<arrow::StructBuilder>(builder);
    MustBuild(structs->Append(false));
    for (int i = 0; i < structs->num_fields(); ++i) AppendNull(structs->field_builder(i));
  }

  void AppendNested(arrow::ArrayBuilder* builder) {
    if (auto* structs = dynamic_cast<arrow::StructBuilder*>(builder)) {
      MustBuild(structs->Append());
      for (int i = 0; i < structs->num_fields(); ++i) {
        children_[static_cast<size_t>(i)].Append(structs->field_builder(i));
      }
      return;
    }
    const int64_t count = Below(random_, 10) == 0 ? Below(random_, 30) : Below(random_, 3);
    if (auto* maps = dynamic_cast<arrow::MapBuilder*>(builder)) {
      MustBuild(maps->Append());
      for (int64_t i = 0; i < count; ++i) {
        children_[0].Append(maps->key_builder());
        children_[1].Append(maps->item_builder());
      }
      return;
    }
    auto* lists = As<arrow::ListBuilder>(builder);
    MustBuild(lists->Append());
    for (int64_t i = 0; i < count; ++i) children_[0].Append(lists->value_builder());
  }

  double Real() {
    switch (Below(random_, 12)) {
      case 0:
        return -0.0;
      case 1:
        return std::numeric_limits<double>::quiet_NaN();
      case 2:
        return std::numeric_limits<double>::infinity();
      default:
        return std::ldexp(static_cast<double>(static_cast<int64_t>(random_())),
                          static_cast<int>(Below(random_, 80)) - 80);
    }
  }

  std::string Text() {
    if (Below(random_, 8) == 0) return "";
    Random word(static_cast<uint64_t>(Below(random_, distinct_)));
    std::string text(static_cast<size_t>(Below(word, length_)), '\0');
    for (char& c : text) c = static_cast<char>(' ' + Below(word, 90));
    return text;
  }

  arrow::Decimal128 Decimal(const arrow::DataType& type) {
    const auto& decimal = static_cast<const arrow::Decimal128Type&>(type);
    const auto digits = 1 + Below(random_, decimal.precision());
    std::string text = Below(random_, 2) == 0 ? "-" : "";
    for (int64_t i = 0; i < digits; ++i) text += static_cast<char>('0' + Below(random_, 10));
    return MustBuild(arrow::Decimal128::FromString(text));
  }

  Random& random_;
  int64_t nulls_;  // none, some, few, most
  Integers integers_;
  int64_t distinct_;
  int64_t length_;
  std::vector<Values> children_;
};

}  // namespace

std::shared_ptr<arrow::RecordBatch> PlainRows(Random& random, int64_t rows) {
  arrow::FieldVector fields;
  arrow::ArrayVector columns;
  for (int64_t c = Below(random, 4); c >= 0; --c) {
    const auto type = RandomArrowType(random, 2);
    fields.push_back(arrow::field("c" + std::to_string(c), type));
    const std::unique_ptr<arrow::ArrayBuilder> builder = MustBuild(arrow::MakeBuilder(type));
    Values values(random, *type);
    for (int64_t i = 0; i < rows; ++i) values.Append(builder.get());
    columns.push_back(MustBuild(builder->Finish()));
  }
  return arrow::RecordBatch::Make(arrow::schema(std::move(fields)), rows, std::move(columns));
}

}  // namespace skep::testing
