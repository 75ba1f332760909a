#pragma once

// Turns lines into rows, whether a text file or a SequenceFile holds them.

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/format/data_format.h"
#include "storage/format/text/line_codec.h"

namespace skep::format {

// Errors: kNotSupported for a property with which Skep would misread the text in `path`.
absl::Status CheckTextSettings(const std::string& path, const Properties& properties);
absl::Status UnsupportedProperty(const std::string& path, std::string_view key);
// The property that changes where lines end or how they are encoded; empty if there is none.
std::string_view PropertyThatChangesLines(const Properties& properties);

// The codec of the table's SerDe. Errors: kNotSupported.
absl::StatusOr<std::unique_ptr<LineCodec>> MakeLineCodec(const std::string& path,
                                                         const std::vector<Column>& columns,
                                                         const Properties& properties);

// A subclass finds the lines. Thread-compatible.
class LineReader : public RowReader {
 public:
  ~LineReader() override;

  const std::vector<Column>& columns() const override { return columns_; }
  absl::Status Start(const std::vector<std::string>& names) override;
  std::string warning() const override;

 protected:
  LineReader(std::string path,
             std::vector<Column> columns,
             std::unique_ptr<LineCodec> codec,
             const Properties& properties);

  const std::string& path() const { return path_; }
  int64_t lines() const { return lines_; }             // in the file so far
  int64_t rows() { return rows_.column(0).length(); }  // in the batch so far

  // Skips the table's header and footer. Errors: kCorruptFile, kNotSupported.
  absl::Status AddLine(std::string_view line);
  BatchPtr FinishBatch() { return rows_.Finish(rows()); }

 private:
  class DelimiterCheck;

  const std::string path_;
  const std::vector<Column> columns_;
  const std::unique_ptr<LineCodec> codec_;
  const int64_t header_lines_;
  const int64_t footer_lines_;
  BatchBuilder rows_;
  const std::unique_ptr<DelimiterCheck> delimiters_;
  std::deque<std::string> last_lines_;  // which may turn out to be the footer
  int64_t lines_ = 0;
};

}  // namespace skep::format
