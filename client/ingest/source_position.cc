#include "client/ingest/source_position.h"

#include <sstream>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/input_errors.h"
#include "storage/base/crc32c.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"

namespace skep::ingest {
namespace {

// Nulls are left out, so that adding a column to the table does not change the checksum.
uint32_t RowChecksum(const arrow::RecordBatch& batch,
                     const std::vector<Column>& columns,
                     int64_t row) {
  std::string text;
  for (int i = 0; i < batch.num_columns(); ++i) {
    if (batch.column(i)->IsNull(row)) continue;
    format::AppendJson(*batch.column(i), row, columns[i].type, &text);
    text += ',';
  }
  return Crc32c(text);
}

}  // namespace

absl::StatusOr<SourcePosition> SourcePosition::Read(
    const std::map<std::string, std::string>& properties, const std::string& source) {
  SourcePosition position;
  const auto property = properties.find(PropertyKey(source));
  if (property == properties.end()) return position;
  std::istringstream text(property->second);
  if (text >> position.rows >> std::hex >> position.first_row >> position.last_row &&
      position.rows > 0) {
    return position;
  }
  return InputError("table property " + property->first,
                    format::QuotedValue(property->second) +
                        " is not a source position; unset it to ingest from the start");
}

std::string SourcePosition::ToString() const {
  return fmt::format("{} {:08x} {:08x}", rows, first_row, last_row);
}

void SourcePosition::Advance(const arrow::RecordBatch& batch, const std::vector<Column>& columns) {
  if (rows == 0) first_row = RowChecksum(batch, columns, 0);
  last_row = RowChecksum(batch, columns, batch.num_rows() - 1);
  rows += batch.num_rows();
}

}  // namespace skep::ingest
