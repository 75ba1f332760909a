#pragma once

// The row encodings of text files: Hive's LazySimpleSerDe, MultiDelimitSerDe, OpenCSVSerde and
// JsonSerDe.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/column_builder.h"
#include "storage/model/table.h"

namespace skep::format {

// Converts between one row and one line without its terminator. Thread-compatible.
class LineCodec {
 public:
  virtual ~LineCodec() = default;

  // Call one of these first. Columns that are not `wanted` may read as null. Errors: kNotSupported
  // for a column type that the encoding lacks.
  virtual absl::Status StartReading(const std::vector<Column>& wanted) = 0;
  virtual absl::Status StartWriting() = 0;

  // Appends one value to every column, or leaves all of them alone if the line holds no row.
  virtual absl::Status Parse(std::string_view line, BatchBuilder& rows) = 0;
  // Errors: kValueOutOfRange if the line would not read back as the same row.
  virtual absl::Status Format(const arrow::RecordBatch& rows, int64_t row, std::string* out) = 0;

  // What separates the columns; empty if nothing does.
  virtual std::string delimiter() const { return ""; }

  // Whether there have been fields, and Parse could use none of them.
  bool understood_nothing() const { return missed_ && !understood_; }

 protected:
  bool understood_any() const { return understood_; }
  void CountField(bool understood) { (understood ? understood_ : missed_) = true; }

 private:
  bool understood_ = false;
  bool missed_ = false;
};

// Delimited text, whose fields are also the cells of ColumnarSerDe.
class FieldCodec : public LineCodec {
 public:
  // Appends one value, which is null if the text is malformed.
  virtual void ParseField(std::string_view text, ColumnBuilder& out) = 0;
};

// These fail with kNotSupported for settings that they cannot handle.
absl::StatusOr<std::unique_ptr<FieldCodec>> MakeDelimitedCodec(const std::vector<Column>& columns,
                                                               const Properties& properties);
absl::StatusOr<std::unique_ptr<LineCodec>> MakeCsvCodec(const std::vector<Column>& columns,
                                                        const Properties& properties);
std::unique_ptr<LineCodec> MakeJsonCodec(const std::vector<Column>& columns,
                                         const Properties& properties);

// As Java decodes it: padding may be left out, and no blanks are allowed. Returns false for other
// text.
bool DecodeStrictBase64(std::string_view text, std::string* bytes);

}  // namespace skep::format
