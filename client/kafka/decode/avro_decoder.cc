// Avro in the framing of Confluent's serializers.

#include <algorithm>
#include <map>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/input_errors.h"
#include "client/ingest/value_parser.h"
#include "client/kafka/decode/change_event.h"
#include "client/kafka/decode/connect_avro.h"
#include "client/kafka/decode/connect_values.h"
#include "client/kafka/decode/document_rows.h"
#include "client/kafka/decode/payload_decoder.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/avro/binary.h"
#include "storage/format/avro/records.h"
#include "storage/format/cast.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"

namespace skep::kafka {
namespace {

using format::BatchPtr;

absl::StatusOr<int32_t> SchemaIdOf(const std::string& place, std::string_view payload) {
  if (!IsFramed(payload)) {
    return ingest::InputError(place,
                              format::QuotedValue(payload) +
                                  " does not begin with the id of a schema; check --format, "
                                  "whose default with a registry is avro");
  }
  uint32_t id = 0;
  for (const char byte : payload.substr(1, kFrameBytes - 1))
    id = id << 8 | static_cast<uint8_t>(byte);
  return static_cast<int32_t>(id);
}

class AvroPayloadDecoder final : public PayloadDecoder {
 public:
  AvroPayloadDecoder(PayloadTarget target,
                     const ingest::SourceOptions& options,
                     SchemaRegistry& registry)
      : target_(std::move(target)), options_(options), registry_(registry) {
    texts_.LearnNothing();
  }

  absl::StatusOr<DecodedRows> Decode(std::span<const Payload> payloads) override {
    std::optional<int32_t> id;
    for (const Payload& payload : payloads) {
      if (!payload) continue;
      SKEP_ASSIGN_OR_RETURN(const int32_t own, SchemaIdOf(target_.place, *payload));
      if (id && id != own) return MixedMessages();
      id = own;
    }
    if (!id) return DecodedRows{format::BatchBuilder(target_.columns).Finish(std::ssize(payloads))};
    if (!schemas_.contains(*id)) {
      SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Schema> schema, Resolve(*id));
      schemas_[*id] = std::move(schema);
    }
    const Schema& schema = *schemas_[*id];
    if (schema.connect != nullptr) {
      return documents_.Decode(
          payloads, [&](std::string_view payload) { return DocumentOf(payload, schema); });
    }
    format::BatchBuilder rows(schema.fields);
    for (const Payload& payload : payloads) SKEP_RETURN_IF_ERROR(Append(payload, schema, rows));
    SKEP_ASSIGN_OR_RETURN(BatchPtr batch, ToColumns(*rows.Finish(std::ssize(payloads)), schema));
    DecodedRows decoded{std::move(batch)};
    for (int64_t row = 0; row < std::ssize(payloads); ++row) {
      for (const std::string& column : schema.doubtful)
        decoded.unchanged.push_back({.row = row, .column = column, .is_doubtful = true});
    }
    return decoded;
  }

 private:
  struct Origin {
    int field = 0;
    format::Cast cast;
  };
  // How the records of one schema become rows.
  struct Schema {
    std::string place;
    const format::AvroType* type = nullptr;
    std::shared_ptr<const ConnectSchema> connect;  // if set, the rest is not used
    format::AvroType wrapper;                      // a record around a scalar
    bool raw_bytes = false;  // the serializers write the schema "bytes" without a length
    format::AvroReading reading;
    std::vector<Column> fields;                  // those that are read
    std::vector<std::optional<Origin>> origins;  // by column
    std::vector<std::string> doubtful;  // the columns that a partial document would leave out
  };

  absl::StatusOr<std::unique_ptr<Schema>> Resolve(int32_t id) {
    auto schema = std::make_unique<Schema>();
    schema->place = fmt::format("{}, schema {}", target_.place, id);
    SKEP_ASSIGN_OR_RETURN(const SchemaRegistry::Found found, registry_.Find(id));
    const format::AvroType* type = schema->type = found.type;
    if (type->kind != format::AvroKind::kRecord && !target_.scalar)
      return ingest::InputError(schema->place, "is not a record");
    const bool has_encodings = std::ranges::any_of(
        target_.columns, [&](const Column& one) { return target_.encodings.contains(one.name); });
    schema->connect =
        ConnectSchemaOfAvro(*found.with_references, *type, target_.columns, has_encodings);
    if (schema->connect != nullptr) return schema;
    if (has_encodings && type->kind == format::AvroKind::kRecord) {
      return ingest::InputError(
          schema->place, "--encoded-as cannot be used with a union of several types, or recursion");
    }
    if (type->kind != format::AvroKind::kRecord) {
      schema->raw_bytes = type->kind == format::AvroKind::kBytes;
      schema->wrapper.kind = format::AvroKind::kRecord;
      schema->wrapper.fields = {{.name = target_.columns[0].name, .type = type}};
      type = &schema->wrapper;
    }
    schema->reading = format::ResolveAvroRecord(*type, nullptr, {});
    const HiveType& record = schema->reading.type;
    const ingest::Target columns{.columns = target_.columns,
                                 .data_columns = target_.columns.size(),
                                 .merging = target_.merging,
                                 .defaulted = target_.defaulted};
    SKEP_ASSIGN_OR_RETURN(
        const auto indices,
        ingest::MatchColumns(schema->place, record.field_names, columns, options_));
    schema->reading = format::ResolveAvroRecord(*type, nullptr, Declared(record, indices));
    schema->origins.resize(target_.columns.size());
    for (size_t i = 0; i < indices.size(); ++i) {
      schema->reading.children[i].field.reset();
      const std::optional<size_t> index = indices[i];
      if (!index) continue;
      SKEP_ASSIGN_OR_RETURN(format::Cast cast,
                            ingest::CastForInput(schema->place,
                                                 {record.field_names[i], record.children[i]},
                                                 target_.columns[*index].type));
      schema->reading.children[i].field = schema->fields.size();
      schema->origins[*index] = {static_cast<int>(schema->fields.size()), std::move(cast)};
      schema->fields.push_back({record.field_names[i], record.children[i]});
    }
    FindDoubtfulColumns(*schema);
    return schema;
  }

  std::vector<Column> Declared(const HiveType& record,
                               const std::vector<std::optional<size_t>>& indices) const {
    std::vector<Column> declared;
    for (size_t i = 0; i < indices.size(); ++i) {
      if (!indices[i]) continue;
      if (auto as = format::AvroTypeForInput(record.children[i], target_.columns[*indices[i]].type))
        declared.push_back({record.field_names[i], *std::move(as)});
    }
    return declared;
  }

  void FindDoubtfulColumns(Schema& schema) const {
    const std::vector<std::string>& fields = schema.reading.type.field_names;
    if (!target_.may_be_partial || std::ranges::count(fields, kDocumentIdField) == 0) return;
    for (size_t i = 0; i < target_.columns.size(); ++i) {
      if (!schema.origins[i]) schema.doubtful.push_back(target_.columns[i].name);
    }
  }

  static absl::Status Misfit(const Schema& schema) {
    return ingest::InputError(schema.place, "the data does not fit the schema");
  }

  static absl::StatusOr<ConnectDocument> DocumentOf(std::string_view payload,
                                                    const Schema& schema) {
    auto value = AvroToConnectJson(*schema.type, payload.substr(kFrameBytes));
    if (!value) return Misfit(schema);
    return ConnectDocument{*std::move(value), schema.connect};
  }

  absl::Status Append(const Payload& payload, const Schema& schema, format::BatchBuilder& rows) {
    if (!payload) {
      for (size_t i = 0; i < rows.size(); ++i) rows.column(i).AppendNull();
      return absl::OkStatus();
    }
    const std::string_view data = payload->substr(kFrameBytes);
    block_.bytes.clear();
    if (schema.raw_bytes) format::AppendAvroLong(std::ssize(data), &block_.bytes);
    block_.bytes += data;
    absl::Status status =
        format::DecodeAvroRecords(schema.place, block_, schema.reading, utc_, rows);
    return ReasonOf(status) == ErrorReason::kCorruptFile ? Misfit(schema) : status;
  }

  // A string may spell a date or time in any of the ways that JSON's may.
  absl::StatusOr<std::shared_ptr<arrow::Array>> Convert(const std::shared_ptr<arrow::Array>& values,
                                                        const format::Cast& cast,
                                                        const HiveType& type) {
    auto converted = cast.Apply(values);
    if (converted.ok() || !HoldsTimes(type) || values->type_id() != arrow::Type::STRING)
      return converted;
    format::ColumnBuilder times(type);
    for (const auto text : static_cast<const arrow::StringArray&>(*values))
      SKEP_RETURN_IF_ERROR(texts_.AppendField(text.value_or(""), times));
    return times.Finish();
  }

  absl::StatusOr<BatchPtr> ToColumns(const arrow::RecordBatch& fields, const Schema& schema) {
    std::vector<Column> columns;
    arrow::ArrayVector arrays;
    for (size_t i = 0; i < target_.columns.size(); ++i) {
      const Column& column = target_.columns[i];
      const std::optional<Origin>& origin = schema.origins[i];
      if (!origin && std::ranges::binary_search(target_.defaulted, static_cast<int>(i))) continue;
      const auto array = origin ? Convert(fields.column(origin->field), origin->cast, column.type)
                                : format::FromArrow(arrow::MakeArrayOfNull(
                                      format::ArrowTypeOf(column.type), fields.num_rows()));
      if (!array.ok())
        return Annotate(array.status(), fmt::format("{}, column `{}`", schema.place, column.name));
      columns.push_back(column);
      arrays.push_back(*array);
    }
    return arrow::RecordBatch::Make(
        format::ArrowSchemaOf(columns), fields.num_rows(), std::move(arrays));
  }

  const PayloadTarget target_;
  const ingest::SourceOptions& options_;
  SchemaRegistry& registry_;
  DocumentRows documents_{target_, options_};
  ingest::ValueParser texts_{options_};
  const format::StoredTime utc_{};
  std::map<int32_t, std::unique_ptr<Schema>> schemas_;
  format::AvroBlock block_{.records = 1};
};

}  // namespace

std::unique_ptr<PayloadDecoder> MakeAvroDecoder(PayloadTarget target,
                                                const ingest::SourceOptions& options,
                                                SchemaRegistry& registry) {
  return std::make_unique<AvroPayloadDecoder>(std::move(target), options, registry);
}

absl::StatusOr<std::vector<Column>> FieldsOfAvroValue(std::string_view value,
                                                      const std::vector<Column>& columns,
                                                      SchemaRegistry& registry) {
  SKEP_ASSIGN_OR_RETURN(const int32_t id, SchemaIdOf("value", value));
  SKEP_ASSIGN_OR_RETURN(const SchemaRegistry::Found found, registry.Find(id));
  if (found.type->kind != format::AvroKind::kRecord)
    return ingest::InputError("value", "is not a record");
  if (const auto connect = ConnectSchemaOfAvro(*found.with_references, *found.type, columns))
    return FieldsOfRow(*connect, columns);
  const HiveType record = format::ResolveAvroRecord(*found.type, nullptr, {}).type;
  std::vector<Column> fields;
  for (size_t i = 0; i < record.children.size(); ++i)
    fields.push_back({record.field_names[i], record.children[i]});
  return fields;
}

}  // namespace skep::kafka
