// Avro in the framing of Confluent's serializers.

#include <algorithm>
#include <map>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/input_errors.h"
#include "client/kafka/payload_decoder.h"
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

int32_t SchemaIdOf(std::string_view payload) {
  uint32_t id = 0;
  for (const char byte : payload.substr(1, kFrameBytes - 1))
    id = id << 8 | static_cast<uint8_t>(byte);
  return static_cast<int32_t>(id);
}

class AvroPayloadDecoder final : public PayloadDecoder {
 public:
  AvroPayloadDecoder(PayloadTarget target,
                     const ingest::InputOptions& options,
                     SchemaRegistry& registry)
      : target_(std::move(target)), options_(options), registry_(registry) {}

  absl::StatusOr<BatchPtr> Decode(std::span<const Payload> payloads) override {
    std::optional<int32_t> id;
    for (const Payload& payload : payloads) {
      if (!payload) continue;
      if (!IsFramed(*payload)) {
        return ingest::InputError(target_.place,
                                  format::QuotedValue(*payload) +
                                      " does not begin with the id of a schema; check --format, "
                                      "whose default with a registry is avro");
      }
      if (id && id != SchemaIdOf(*payload)) return MixedMessages();
      id = SchemaIdOf(*payload);
    }
    if (!id) return format::BatchBuilder(target_.columns).Finish(std::ssize(payloads));
    if (!schemas_.contains(*id)) {
      SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Schema> schema, Resolve(*id));
      schemas_[*id] = std::move(schema);
    }
    const Schema& schema = *schemas_[*id];
    format::BatchBuilder rows(schema.fields);
    for (const Payload& payload : payloads) SKEP_RETURN_IF_ERROR(Append(payload, schema, rows));
    return ToColumns(*rows.Finish(std::ssize(payloads)), schema);
  }

 private:
  struct Origin {
    int field = 0;
    format::Cast cast;
  };
  // How the records of one schema become rows.
  struct Schema {
    std::string place;
    format::AvroType wrapper;  // a record around a scalar
    bool raw_bytes = false;    // the serializers write the schema "bytes" without a length
    format::AvroReading reading;
    std::vector<Column> fields;                  // those that are read
    std::vector<std::optional<Origin>> origins;  // by column
  };

  absl::StatusOr<std::unique_ptr<Schema>> Resolve(int32_t id) {
    auto schema = std::make_unique<Schema>();
    schema->place = fmt::format("{}, schema {}", target_.place, id);
    SKEP_ASSIGN_OR_RETURN(const format::AvroType* type, registry_.Find(id));
    if (type->kind != format::AvroKind::kRecord) {
      if (!target_.scalar) return ingest::InputError(schema->place, "is not a record");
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
    return schema;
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
    if (ReasonOf(status) != ErrorReason::kCorruptFile) return status;
    return ingest::InputError(schema.place, "the data does not fit the schema");
  }

  absl::StatusOr<BatchPtr> ToColumns(const arrow::RecordBatch& fields, const Schema& schema) const {
    std::vector<Column> columns;
    arrow::ArrayVector arrays;
    for (size_t i = 0; i < target_.columns.size(); ++i) {
      const Column& column = target_.columns[i];
      const std::optional<Origin>& origin = schema.origins[i];
      if (!origin && std::ranges::binary_search(target_.defaulted, static_cast<int>(i))) continue;
      const auto array = origin ? origin->cast.Apply(fields.column(origin->field))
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
  const ingest::InputOptions& options_;
  SchemaRegistry& registry_;
  const format::StoredTime utc_{};
  std::map<int32_t, std::unique_ptr<Schema>> schemas_;
  format::AvroBlock block_{.records = 1};
};

}  // namespace

std::unique_ptr<PayloadDecoder> MakeAvroDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options,
                                                SchemaRegistry& registry) {
  return std::make_unique<AvroPayloadDecoder>(std::move(target), options, registry);
}

}  // namespace skep::kafka
