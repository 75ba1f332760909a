#include "storage/format/text/line_format.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/file_errors.h"
#include "storage/format/text/line_reader.h"
#include "storage/format/text/text_blocks.h"

namespace skep::format {
namespace {

constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
constexpr size_t kMaxLineBytes = 256 << 20;

class TextFileReader final : public LineReader {
 public:
  TextFileReader(std::string path,
                 std::vector<Column> columns,
                 std::unique_ptr<LineCodec> codec,
                 const Properties& properties)
      : LineReader(std::move(path), std::move(columns), std::move(codec), properties) {}

  absl::Status Open(fs::FileSystem& fs) {
    SKEP_ASSIGN_OR_RETURN(input_, OpenTextBlocks(fs, path()));
    SKEP_RETURN_IF_ERROR(Fill());
    if (const FileFormat found = DetectFormat(buffer_); found != FileFormat::kText) {
      return UnsupportedFile(
          path(),
          fmt::format(
              "is not a text file, but in the format {}; check the format in the table's DDL",
              FileFormatName(found)));
    }
    if ((buffer_.starts_with("\xff\xfe") || buffer_.starts_with("\xfe\xff")) &&
        buffer_.find('\0') != std::string::npos)
      return UnsupportedFile(path(), "is in UTF-16; convert it to UTF-8, or use `skepctl ingest`");
    if (buffer_.starts_with("\x1f\x8b\x08"))
      return UnsupportedFile(path(), "is compressed with gzip; end its name with .gz");
    if (buffer_.starts_with(kUtf8Bom)) position_ = kUtf8Bom.size();
    return absl::OkStatus();
  }

  absl::StatusOr<BatchPtr> Next() override {
    while (rows() == 0) {
      if (at_end_ && position_ == buffer_.size()) return nullptr;
      SKEP_RETURN_IF_ERROR(ParseBufferedLines());
      if (rows() < kReadBatchRows) SKEP_RETURN_IF_ERROR(Fill());
      // So that a small file is one batch, with its last line.
      if (at_end_) SKEP_RETURN_IF_ERROR(ParseBufferedLines());
    }
    return FinishBatch();
  }

 private:
  absl::Status Fill() {
    if (at_end_) return absl::OkStatus();
    buffer_.erase(0, std::exchange(position_, 0));
    SKEP_ASSIGN_OR_RETURN(const std::string block, input_());
    at_end_ = block.empty();
    buffer_ += block;
    return absl::OkStatus();
  }

  // As in Hadoop, a line ends with LF, CR or CRLF.
  absl::Status ParseBufferedLines() {
    while (position_ < buffer_.size() && rows() < kReadBatchRows) {
      const std::string_view rest = std::string_view{buffer_}.substr(position_);
      const auto is_break = [](char c) { return c == '\n' || c == '\r'; };
      const size_t end = std::find_if(rest.begin() + scanned_, rest.end(), is_break) - rest.begin();
      if (end > kMaxLineBytes) {
        return DamagedFile(path(),
                           fmt::format("line {} is longer than the limit of {} MiB; check that it "
                                       "is a text file with line breaks, and replace or remove it",
                                       lines() + 1,
                                       kMaxLineBytes >> 20));
      }
      const bool complete = end + 1 < rest.size() || at_end_;
      scanned_ = complete ? 0 : end;
      if (!complete) break;
      position_ += std::min(rest.size(), end + (rest.substr(end, 2) == "\r\n" ? 2 : 1));
      SKEP_RETURN_IF_ERROR(AddLine(rest.substr(0, end)));
    }
    return absl::OkStatus();
  }

  TextBlocks input_;
  std::string buffer_;
  size_t position_ = 0;
  size_t scanned_ = 0;  // bytes from `position_` that are known to hold no line break
  bool at_end_ = false;
};

class LineWriter final : public RowWriter {
 public:
  LineWriter(std::unique_ptr<fs::WritableFile> file, std::unique_ptr<LineCodec> codec)
      : file_(std::move(file)), codec_(std::move(codec)) {}

  absl::Status Append(const BatchPtr& rows) override {
    std::string text;
    for (int64_t row = 0; row < rows->num_rows(); ++row) {
      const size_t start = text.size();
      SKEP_RETURN_IF_ERROR(codec_->Format(*rows, row, &text));
      if (text.size() - start > kMaxLineBytes) {
        return MakeError(
            ErrorReason::kValueOutOfRange,
            fmt::format("a row of a text table is limited to {} MiB; store longer ones as ORC",
                        kMaxLineBytes >> 20),
            {{"row", std::to_string(row)}});
      }
      text += '\n';
    }
    return file_->Append(text);
  }
  absl::Status Close() override { return file_->Close(); }

 private:
  const std::unique_ptr<fs::WritableFile> file_;
  const std::unique_ptr<LineCodec> codec_;
};

class LineFormat final : public DataFormat {
 public:
  LineFormat(fs::FileSystem& fs, Properties properties)
      : fs_(fs),
        properties_(std::move(properties)),
        header_lines_(Count("skip.header.line.count")),
        footer_lines_(Count("skip.footer.line.count")) {}

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(
      const std::string& path, const std::vector<Column>& table_columns) override {
    SKEP_ASSIGN_OR_RETURN(auto codec, MakeLineCodec(path, table_columns, properties_));
    auto reader =
        std::make_unique<TextFileReader>(path, table_columns, std::move(codec), properties_);
    SKEP_RETURN_IF_ERROR(reader->Open(fs_));
    return reader;
  }

  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) override {
    SKEP_ASSIGN_OR_RETURN(auto codec, MakeLineCodec(path, columns, properties_));
    SKEP_RETURN_IF_ERROR(codec->StartWriting());
    if (footer_lines_ > 0)
      return UnsupportedFile(path, "a table with skip.footer.line.count takes rows only by `load`");
    SKEP_ASSIGN_OR_RETURN(auto file, fs_.Create(path));
    for (int64_t i = 0; i < header_lines_; ++i) SKEP_RETURN_IF_ERROR(file->Append("\n"));
    return std::make_unique<LineWriter>(std::move(file), std::move(codec));
  }

  absl::StatusOr<std::string> MergeKey(const std::string& path) override {
    if (header_lines_ > 0 || footer_lines_ > 0 || !PropertyThatChangesLines(properties_).empty() ||
        HasCodecSuffix(path)) {
      return std::string();
    }
    // A byte order mark would become data in the middle of a file.
    SKEP_ASSIGN_OR_RETURN(const std::string head, ReadFileHead(fs_, path));
    const bool plain = head.find('\0') == std::string::npos && !head.starts_with(kUtf8Bom) &&
                       DetectFormat(head) == FileFormat::kText;
    return std::string(plain ? "text" : "");
  }

  absl::Status Merge(const std::vector<std::string>& inputs,
                     const std::string& output,
                     const Poll& poll) override {
    SKEP_ASSIGN_OR_RETURN(const auto file, fs_.Create(output));
    int64_t bytes = 0;
    for (const std::string& path : inputs) {
      SKEP_RETURN_IF_ERROR(poll());
      SKEP_ASSIGN_OR_RETURN(const auto input, fs_.OpenForRead(path));
      char last = '\n';
      if (input->size() > 0) SKEP_RETURN_IF_ERROR(input->ReadAt(input->size() - 1, 1, &last));
      SKEP_RETURN_IF_ERROR(file->AppendFrom(*input, 0, input->size()));
      if (last != '\n') SKEP_RETURN_IF_ERROR(file->Append("\n"));
      bytes += input->size() + (last == '\n' ? 0 : 1);
    }
    SKEP_RETURN_IF_ERROR(file->Close());
    SKEP_ASSIGN_OR_RETURN(const fs::FileInfo written, fs_.Stat(output));
    return CheckMergedCount(output, bytes, written.size);
  }

 private:
  int64_t Count(std::string_view key) const {
    return ParseInt64(PropertyIgnoreCase(properties_, key)).value_or(0);
  }

  fs::FileSystem& fs_;
  const Properties properties_;
  const int64_t header_lines_;
  const int64_t footer_lines_;
};

}  // namespace

std::unique_ptr<DataFormat> MakeLineFormat(fs::FileSystem& fs, const Properties& properties) {
  return std::make_unique<LineFormat>(fs, properties);
}

}  // namespace skep::format
