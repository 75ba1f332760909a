#include "client/kafka/payload_decoder.h"

#include <utility>

#include <arrow/api.h>
#include <arrow/util/utf8.h>
#include <fmt/format.h>

#include "client/ingest/csv_block.h"
#include "client/ingest/input_errors.h"
#include "client/ingest/json_columns.h"
#include "client/ingest/value_parser.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/value_text.h"

namespace skep::kafka {
namespace {

using format::BatchPtr;
using ingest::InputError;

class TextualDecoder : public PayloadDecoder {
 public:
  TextualDecoder(PayloadTarget target, const ingest::InputOptions& options)
      : target_(std::move(target)), options_(options), values_(options) {
    values_.LearnNothing();
  }

 protected:
  absl::Status InColumn(const absl::Status& status, size_t column) const {
    if (status.ok()) return status;
    return Annotate(status,
                    fmt::format("{}, column `{}`", target_.place, target_.columns[column].name));
  }

  absl::Status NotText(std::string_view payload) const {
    return InputError(target_.place,
                      format::QuotedValue(payload) + " is not UTF-8 text" +
                          (IsFramed(payload) ? "; for Avro, give --schema-registry" : ""));
  }

  const PayloadTarget target_;
  const ingest::InputOptions& options_;
  ingest::ValueParser values_;
};

class JsonDecoder final : public TextualDecoder {
 public:
  using TextualDecoder::TextualDecoder;

  absl::StatusOr<BatchPtr> Decode(std::span<const Payload> payloads) override {
    format::BatchBuilder rows(target_.columns);
    std::vector<int> lacking;
    for (int64_t row = 0; row < std::ssize(payloads); ++row) {
      if (const Payload& payload = payloads[row]) SKEP_RETURN_IF_ERROR(Append(*payload, row, rows));
      std::vector<int> lacks = target_.defaulted;
      std::erase_if(lacks, [&](int column) { return rows.column(column).length() > row; });
      if (row > 0 && lacks != lacking) return MixedMessages();
      lacking = std::move(lacks);
    }
    BatchPtr batch = rows.Finish(std::ssize(payloads));
    for (auto column = lacking.rbegin(); column != lacking.rend(); ++column) {
      SKEP_ASSIGN_OR_RETURN(batch, format::FromArrow(batch->RemoveColumn(*column)));
    }
    return batch;
  }

 private:
  absl::Status Append(std::string_view payload, int64_t row, format::BatchBuilder& rows) {
    const auto value = format::ParseJson(payload.substr(IsFramed(payload) ? kFrameBytes : 0),
                                         ingest::kMaxJsonValues);
    if (!value.ok()) {
      if (IsFramed(payload) || !IsValidUtf8(payload)) return NotText(payload);
      return InputError(
          target_.place,
          fmt::format(
              "{} in {}; check --format", MessageOf(value.status()), format::QuotedValue(payload)));
    }
    if (value->kind == format::JsonValue::Kind::kObject)
      return columns_.Append(*value, row, values_, rows, [this] { return target_.place; });
    if (!target_.scalar)
      return InputError(target_.place, format::QuotedValue(payload) + " is not a JSON object");
    while (rows.column(0).length() < row) rows.column(0).AppendNull();
    return InColumn(values_.AppendJson(*value, rows.column(0)), 0);
  }

  ingest::JsonColumns columns_{target_.columns, options_.ignore_extra_columns};
};

class CsvDecoder final : public TextualDecoder {
 public:
  CsvDecoder(PayloadTarget target, const ingest::InputOptions& options)
      : TextualDecoder(std::move(target), options) {
    arrow::util::InitializeUTF8();
    const char usual = options.format == ingest::InputFormat::kTsv ? '\t' : ',';
    layout_.parse.delimiter = options.delimiter != 0 ? options.delimiter : usual;
    layout_.parse.quoting = options.quoting;
    layout_.parse.newlines_in_values = true;
    if (layout_.parse.delimiter == ';') values_.DoubtDecimalPoint();
  }

  absl::StatusOr<BatchPtr> Decode(std::span<const Payload> payloads) override {
    // Without line breaks of their own, as many rows as payloads can only be one of each.
    std::string text;
    for (const Payload& payload : payloads) {
      std::string_view line = WithoutByteOrderMark(payload.value_or(""));
      while (line.ends_with('\n') || line.ends_with('\r')) line.remove_suffix(1);
      const bool breaks = line.find('\n') != line.npos || line.find('\r') != line.npos;
      if (breaks && payloads.size() > 1) return MixedMessages();
      if (IsFramed(line)) return NotText(line);
      text.append(line).push_back('\n');
    }
    if (!arrow::util::ValidateUTF8(text)) return NotText(text);
    const auto wanted = static_cast<int32_t>(target_.columns.size());
    int32_t width = wanted;
    SKEP_ASSIGN_OR_RETURN(const ingest::CsvBlock block,
                          ingest::ParseCsvBlock(text, layout_, std::ssize(payloads), &width));
    if (block.rows != payloads.size() || block.bytes != text.size()) {
      return InputError(
          target_.place,
          format::QuotedValue(payloads[0].value_or("")) +
              " is not exactly one row; if quotes are ordinary text, give --no-quoting");
    }
    if (width < wanted || (width > wanted && !options_.ignore_extra_columns)) {
      return InputError(target_.place,
                        fmt::format("{} where the table needs {}; check --delimiter and the quotes",
                                    Counted(width, "field"),
                                    wanted));
    }
    format::BatchBuilder rows(target_.columns);
    for (size_t row = 0; row < block.rows; ++row) {
      const auto fields = block.Row(row);
      for (int32_t i = 0; i < wanted; ++i)
        SKEP_RETURN_IF_ERROR(InColumn(values_.AppendField(fields[i], rows.column(i)), i));
    }
    return rows.Finish(std::ssize(payloads));
  }

 private:
  ingest::CsvLayout layout_;
};

class TextDecoder final : public TextualDecoder {
 public:
  using TextualDecoder::TextualDecoder;

  absl::StatusOr<BatchPtr> Decode(std::span<const Payload> payloads) override {
    format::BatchBuilder rows(target_.columns);
    for (const Payload& payload : payloads) SKEP_RETURN_IF_ERROR(Append(payload, rows.column(0)));
    return rows.Finish(std::ssize(payloads));
  }

 private:
  absl::Status Append(const Payload& payload, format::ColumnBuilder& column) {
    if (!payload) {
      column.AppendNull();
      return absl::OkStatus();
    }
    const bool binary = column.type().kind == TypeKind::kBinary;
    if (!binary && (IsFramed(*payload) || !IsValidUtf8(*payload))) return NotText(*payload);
    // No spelling of NULL applies to a string that is kept as it is.
    const bool verbatim = binary || format::IsCharacterType(column.type());
    if (verbatim && column.AppendText(*payload)) return absl::OkStatus();
    return InColumn(values_.AppendField(*payload, column), 0);
  }
};

class IntegerDecoder final : public TextualDecoder {
 public:
  using TextualDecoder::TextualDecoder;

  absl::StatusOr<BatchPtr> Decode(std::span<const Payload> payloads) override {
    format::BatchBuilder rows(target_.columns);
    for (const Payload& payload : payloads) {
      if (!payload) {
        rows.column(0).AppendNull();
        continue;
      }
      if (!target_.scalar || (payload->size() != 2 && payload->size() != 4 && payload->size() != 8))
        return InputError(target_.place, "expected one integer of 2, 4 or 8 bytes");
      int64_t number = static_cast<int8_t>(payload->front()) < 0 ? -1 : 0;
      for (const char byte : *payload) number = number << 8 | static_cast<uint8_t>(byte);
      SKEP_RETURN_IF_ERROR(
          InColumn(values_.AppendField(std::to_string(number), rows.column(0)), 0));
    }
    return rows.Finish(std::ssize(payloads));
  }
};

}  // namespace

std::unique_ptr<PayloadDecoder> MakeIntegerDecoder(PayloadTarget target,
                                                   const ingest::InputOptions& options) {
  return std::make_unique<IntegerDecoder>(std::move(target), options);
}

std::unique_ptr<PayloadDecoder> MakeJsonDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options) {
  return std::make_unique<JsonDecoder>(std::move(target), options);
}

std::unique_ptr<PayloadDecoder> MakeCsvDecoder(PayloadTarget target,
                                               const ingest::InputOptions& options) {
  return std::make_unique<CsvDecoder>(std::move(target), options);
}

std::unique_ptr<PayloadDecoder> MakeTextDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options) {
  return std::make_unique<TextDecoder>(std::move(target), options);
}

}  // namespace skep::kafka
