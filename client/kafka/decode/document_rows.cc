#include "client/kafka/decode/document_rows.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "client/ingest/input_errors.h"
#include "client/kafka/decode/connect_values.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/value_text.h"

namespace skep::kafka {
namespace {

// Whether the schema leaves nothing for `encoding` to say. Bytes can still be a decimal.
bool SaysEncoding(const ConnectSchema& schema, const ConnectSchema& encoding) {
  return schema.logical != ConnectSchema::Logical::kNone ||
         (schema.kind == TypeKind::kBinary &&
          encoding.logical != ConnectSchema::Logical::kDecimal) ||
         std::ranges::any_of(schema.children, [&](const ConnectSchema& child) {
           return SaysEncoding(child, encoding);
         });
}

}  // namespace

DocumentRows::DocumentRows(const PayloadTarget& target, const ingest::SourceOptions& options)
    : target_(target),
      binary_(options.binary),
      values_(options),
      columns_(target.columns, options.ignore_extra_columns) {
  values_.LearnNothing();
  values_.SetBinaryEncoding(options.binary, target.place);
  for (size_t i = 0; i < target.columns.size(); ++i) {
    if (CanTakeEventField(target.columns[i])) event_columns_.push_back(i);
  }
}

absl::StatusOr<DecodedRows> DocumentRows::Decode(std::span<const Payload> payloads, Parse parse) {
  Batch batch{format::BatchBuilder(target_.columns)};
  std::vector<int> lacking;
  for (size_t i = 0; i < payloads.size(); ++i) {
    if (payloads[i]) {
      SKEP_ASSIGN_OR_RETURN(const bool is_row, Append(*payloads[i], parse, batch));
      if (!is_row) {
        batch.decoded.deletes.push_back(i);
        continue;
      }
    }
    std::vector<int> lacks = target_.defaulted;
    std::erase_if(lacks,
                  [&](int column) { return batch.rows.column(column).length() > batch.count; });
    if (batch.count++ > 0 && lacks != lacking) return MixedMessages();
    lacking = std::move(lacks);
  }
  format::BatchPtr& rows = batch.decoded.rows = batch.rows.Finish(batch.count);
  for (auto column = lacking.rbegin(); column != lacking.rend(); ++column) {
    SKEP_ASSIGN_OR_RETURN(rows, format::FromArrow(rows->RemoveColumn(*column)));
  }
  return std::move(batch.decoded);
}

absl::StatusOr<bool> DocumentRows::Append(std::string_view payload, Parse parse, Batch& batch) {
  SKEP_ASSIGN_OR_RETURN(ConnectDocument document, parse(payload));
  batch.decoded.lacks_schema |= document.schema == nullptr;
  const bool is_decimal = document.schema != nullptr &&
                          document.schema->logical == ConnectSchema::Logical::kVariableDecimal;
  if (document.value.kind != format::JsonValue::Kind::kObject || is_decimal) {
    if (!target_.scalar) {
      return ingest::InputError(target_.place,
                                format::QuotedValue(payload) + " is not a JSON object");
    }
    SKEP_RETURN_IF_ERROR(AppendScalar(document, batch));
    return true;
  }
  SKEP_ASSIGN_OR_RETURN(ChangeEvent event, ReadChangeEvent(document, target_.columns));
  if (target_.former_rows) {
    SKEP_ASSIGN_OR_RETURN(event, FormerRowOf(event, document));
  }
  batch.decoded.has_events |= event.kind != ChangeEvent::Kind::kNone;
  const bool deletes = event.kind == ChangeEvent::Kind::kDelete;
  if (deletes || event.kind == ChangeEvent::Kind::kUpdate) {
    if (!target_.merging) {
      return ingest::InputError("change event",
                                fmt::format("it {} a row; give --merge-on with the key's columns",
                                            deletes ? "deletes" : "updates"));
    }
    batch.decoded.needs_keys = true;
  }
  if (!deletes) SKEP_RETURN_IF_ERROR(AppendObject(event, batch));
  if (event.envelope != nullptr) SKEP_RETURN_IF_ERROR(AppendEventFields(event, batch));
  if (!deletes && event.envelope == nullptr) NoteLackingFields(*event.row, batch);
  return !deletes;
}

void DocumentRows::NoteLackingFields(const format::JsonValue& row, Batch& batch) {
  if (!target_.may_be_partial || FindMember(row, kDocumentIdField) == nullptr) return;
  for (size_t i = 0; i < target_.columns.size(); ++i) {
    if (batch.rows.column(i).length() > batch.count) continue;
    batch.decoded.unchanged.push_back(
        {.row = batch.count, .column = target_.columns[i].name, .is_doubtful = true});
  }
}

absl::Status DocumentRows::AppendEventFields(const ChangeEvent& event, Batch& batch) {
  format::JsonValue fields{.kind = format::JsonValue::Kind::kObject};
  for (const size_t column : event_columns_) {
    if (batch.rows.column(column).length() > batch.count) continue;
    if (auto* const field = FindMember(event.envelope->value, target_.columns[column].name))
      fields.children.push_back(*field);
  }
  if (fields.children.empty()) return absl::OkStatus();
  return AppendObject({event.kind, &fields, event.envelope->schema.get()}, batch);
}

absl::Status DocumentRows::AppendScalar(ConnectDocument& document, Batch& batch) {
  const Column& column = target_.columns[0];
  const ConnectSchema* const schema = EncodingOf(column, document.schema.get());
  if (schema != nullptr) SKEP_RETURN_IF_ERROR(DecodeValue(schema, column, document.value));
  format::ColumnBuilder& out = batch.rows.column(0);
  while (out.length() < batch.count) out.AppendNull();
  return InColumn(values_.AppendJson(document.value, out), column);
}

absl::Status DocumentRows::AppendObject(const ChangeEvent& event, Batch& batch) {
  const std::vector<format::JsonValue>& members = event.row->children;
  if (members.empty() && !target_.may_be_empty)
    return ingest::InputError(target_.place, "it has no fields");
  const bool encoded = event.kind != ChangeEvent::Kind::kNone || event.schema != nullptr ||
                       !target_.encodings.empty();
  for (size_t i = 0; i < members.size(); ++i) {
    if (encoded || PlaceholderFormOf(members[i]) != Placeholder::Form::kNone)
      SKEP_RETURN_IF_ERROR(DecodeMember(event, i, batch));
  }
  absl::Status status = columns_.Append(
      *event.row, batch.count, values_, batch.rows, [this] { return target_.place; });
  if (ReasonOf(status) == ErrorReason::kValueOutOfRange)
    SKEP_RETURN_IF_ERROR(CheckNoCounts(*event.row));
  return status;
}

absl::Status DocumentRows::CheckNoCounts(const format::JsonValue& row) {
  for (const format::JsonValue& member : row.children) {
    const std::optional<size_t> found = columns_.Find(member.key);
    if (!found || member.kind != format::JsonValue::Kind::kNumber) continue;
    const Column& column = target_.columns[*found];
    if (!HoldsTimes(column.type)) continue;
    format::ColumnBuilder trial(column.type);
    if (values_.AppendJson(member, trial).ok()) continue;
    return InColumn(
        MakeError(
            ErrorReason::kValueOutOfRange,
            fmt::format(
                "{} is not a valid {}; for a count since 1970, give --encoded-as {}={}",
                format::QuotedValue(member.text),
                column.type.ToString(),
                column.name,
                column.type.kind == TypeKind::kDate ? "days" : "seconds, millis, micros or nanos")),
        column);
  }
  return absl::OkStatus();
}

const ConnectSchema* DocumentRows::EncodingOf(const Column& column,
                                              const ConnectSchema* schema) const {
  const auto given = target_.encodings.find(column.name);
  if (given == target_.encodings.end()) return schema;
  return schema != nullptr && SaysEncoding(*schema, given->second) ? schema : &given->second;
}

absl::StatusOr<bool> DocumentRows::IsPlaceholder(const format::JsonValue& value,
                                                 const Column& column,
                                                 const ConnectSchema* schema) const {
  using Form = Placeholder::Form;
  const Form form = PlaceholderFormOf(value);
  if (form == Form::kNone || form == Form::kPlain) return form == Form::kPlain;
  const bool is_list = column.type.kind == TypeKind::kList;
  const HiveType& type = is_list ? column.type.children[0] : column.type;
  const format::JsonValue& element = value.children.empty() ? value : value.children[0];
  if (schema != nullptr && schema->kind == TypeKind::kList) schema = schema->children.data();
  const Logical logical = schema != nullptr ? schema->logical : Logical::kNone;
  if (logical == Logical::kHex) return form == Form::kBytes;
  const bool holds_text = type.kind == TypeKind::kBinary || format::IsCharacterType(type);
  if (!holds_text || logical != Logical::kNone || element.kind != format::JsonValue::Kind::kString)
    return form == Form::kNumbers;
  if (schema != nullptr && schema->kind == TypeKind::kBinary) return form == Form::kBytes;
  if (target_.encodings.contains(column.name)) return false;
  if (type.kind == TypeKind::kBinary)
    return form == Form::kBytes && binary_ != ingest::BinaryEncoding::kText;
  return InColumn(
      ingest::InputError(
          format::QuotedValue(element.text),
          fmt::format("it may be text, or the encoded --unavailable-value; if the source's column "
                      "holds text, give --encoded-as {}=text, and otherwise choose a placeholder "
                      "of 8 bytes or more",
                      column.name)),
      column);
}

absl::Status DocumentRows::DecodeMember(const ChangeEvent& event, size_t index, Batch& batch) {
  format::JsonValue& member = event.row->children[index];
  const std::optional<size_t> found = columns_.Find(member.key);
  if (!found || member.kind == format::JsonValue::Kind::kNull) return absl::OkStatus();
  const Column& column = target_.columns[*found];
  const ConnectSchema* const schema = EncodingOf(
      column, event.schema != nullptr ? event.schema->FindField(member.key, index) : nullptr);
  SKEP_ASSIGN_OR_RETURN(const bool left_out, IsPlaceholder(member, column, schema));
  if (left_out) {
    if (!target_.merging) {
      return InColumn(ingest::InputError("Debezium left out the value",
                                         "give --merge-on to keep the one that the row has"),
                      column);
    }
    batch.decoded.unchanged.push_back({batch.count, column.name});
    member = {.key = member.key};
    return absl::OkStatus();
  }
  if (schema == nullptr && event.kind == ChangeEvent::Kind::kNone) return absl::OkStatus();
  return DecodeValue(schema, column, member);
}

absl::Status DocumentRows::DecodeValue(const ConnectSchema* schema,
                                       const Column& column,
                                       format::JsonValue& value) const {
  const bool leaves = (binary_ != ingest::BinaryEncoding::kDetect || schema != nullptr) &&
                      !target_.encodings.contains(column.name);
  return InColumn(
      DecodeConnectValue(
          schema, column, leaves ? BinaryText::kLeaveToParser : BinaryText::kDecode, value),
      column);
}

absl::Status DocumentRows::InColumn(const absl::Status& status, const Column& column) const {
  if (status.ok()) return status;
  return Annotate(status, fmt::format("{}, column `{}`", target_.place, column.name));
}

}  // namespace skep::kafka
