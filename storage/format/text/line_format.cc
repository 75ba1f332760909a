#include "storage/format/text/line_format.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <arrow/io/compressed.h>
#include <arrow/util/compression.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/file_errors.h"
#include "storage/format/text/line_codec.h"
#include "storage/model/storage_properties.h"

namespace skep::format {
namespace {

constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
constexpr size_t kTextBlockBytes = 1 << 20;
constexpr size_t kMaxLineBytes = 256 << 20;

// Hadoop chooses the codec by extension. Its Snappy, LZ4 and LZO files have a framing of their own.
absl::StatusOr<arrow::Compression::type> CompressionOfName(const std::string& path) {
  if (path.ends_with(".gz") || path.ends_with(".deflate")) return arrow::Compression::GZIP;
  if (path.ends_with(".bz2")) return arrow::Compression::BZ2;
  if (path.ends_with(".zst")) return arrow::Compression::ZSTD;
  for (const char* extension : {".snappy", ".lz4", ".lzo", ".lzo_deflate"}) {
    if (!path.ends_with(extension)) continue;
    return UnsupportedFile(path, "text can be read only with gzip, deflate, bzip2 or zstd");
  }
  return arrow::Compression::UNCOMPRESSED;
}

class LineReader final : public RowReader {
 public:
  LineReader(std::string path,
             std::vector<Column> columns,
             std::unique_ptr<LineCodec> codec,
             int64_t header_lines)
      : path_(std::move(path)),
        columns_(std::move(columns)),
        codec_(std::move(codec)),
        header_lines_(header_lines),
        rows_(columns_) {}

  absl::Status Open(fs::FileSystem& fs) {
    SKEP_ASSIGN_OR_RETURN(const auto compression, CompressionOfName(path_));
    SKEP_ASSIGN_OR_RETURN(input_, OpenArrowFile(fs, path_));
    if (compression != arrow::Compression::UNCOMPRESSED) {
      SKEP_ASSIGN_OR_RETURN(decompressor_,
                            FileStatus(path_, arrow::util::Codec::Create(compression)));
      SKEP_ASSIGN_OR_RETURN(
          input_,
          FileStatus(path_, arrow::io::CompressedInputStream::Make(decompressor_.get(), input_)));
    }
    SKEP_RETURN_IF_ERROR(Fill());
    if (DetectFormat(buffer_) != FileFormat::kText) {
      return UnsupportedFile(path_, "is not a text file; check the format in the table's DDL");
    }
    if (buffer_.starts_with(kUtf8Bom)) position_ = kUtf8Bom.size();
    return absl::OkStatus();
  }

  const std::vector<Column>& columns() const override { return columns_; }
  absl::Status Start(const std::vector<std::string>&) override { return absl::OkStatus(); }

  absl::StatusOr<BatchPtr> Next() override {
    while (rows_.column(0).length() == 0) {
      if (at_end_ && position_ == buffer_.size()) return nullptr;
      SKEP_RETURN_IF_ERROR(ParseBufferedLines());
      if (rows_.column(0).length() < kReadBatchRows) SKEP_RETURN_IF_ERROR(Fill());
    }
    return rows_.Finish(rows_.column(0).length());
  }

 private:
  absl::Status Fill() {
    if (at_end_) return absl::OkStatus();
    buffer_.erase(0, std::exchange(position_, 0));
    SKEP_ASSIGN_OR_RETURN(const auto block, FileStatus(path_, input_->Read(kTextBlockBytes)));
    at_end_ = block->size() == 0;
    buffer_ += static_cast<std::string_view>(*block);
    return absl::OkStatus();
  }

  // As in Hadoop, a line ends with LF, CR or CRLF.
  absl::Status ParseBufferedLines() {
    while (position_ < buffer_.size() && rows_.column(0).length() < kReadBatchRows) {
      const std::string_view rest = std::string_view{buffer_}.substr(position_);
      const auto is_break = [](char c) { return c == '\n' || c == '\r'; };
      const size_t end = std::find_if(rest.begin() + scanned_, rest.end(), is_break) - rest.begin();
      if (end > kMaxLineBytes) {
        return DamagedFile(path_,
                           fmt::format("line {} is longer than the limit of {} MiB; check that it "
                                       "is a text file with line breaks, and replace or remove it",
                                       line_ + 1,
                                       kMaxLineBytes >> 20));
      }
      const bool complete = end + 1 < rest.size() || at_end_;
      scanned_ = complete ? 0 : end;
      if (!complete) break;
      position_ += std::min(rest.size(), end + (rest.substr(end, 2) == "\r\n" ? 2 : 1));
      if (++line_ <= header_lines_) continue;
      const absl::Status status = codec_->Parse(rest.substr(0, end), rows_);
      if (!status.ok()) {
        return DamagedFile(path_, fmt::format("line {}: {}", line_, MessageOf(status)));
      }
    }
    return absl::OkStatus();
  }

  const std::string path_;
  const std::vector<Column> columns_;
  const std::unique_ptr<LineCodec> codec_;
  const int64_t header_lines_;
  BatchBuilder rows_;
  std::unique_ptr<arrow::util::Codec> decompressor_;
  std::shared_ptr<arrow::io::InputStream> input_;
  std::string buffer_;
  size_t position_ = 0;
  size_t scanned_ = 0;  // bytes from `position_` that are known to hold no line break
  bool at_end_ = false;
  int64_t line_ = 0;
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
    SKEP_ASSIGN_OR_RETURN(auto codec, MakeCodec(path, table_columns));
    auto reader =
        std::make_unique<LineReader>(path, table_columns, std::move(codec), header_lines_);
    SKEP_RETURN_IF_ERROR(reader->Open(fs_));
    return reader;
  }

  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) override {
    SKEP_ASSIGN_OR_RETURN(auto codec, MakeCodec(path, columns));
    SKEP_ASSIGN_OR_RETURN(auto file, fs_.Create(path));
    for (int64_t i = 0; i < header_lines_; ++i) SKEP_RETURN_IF_ERROR(file->Append("\n"));
    return std::make_unique<LineWriter>(std::move(file), std::move(codec));
  }

  absl::StatusOr<std::string> MergeKey(const std::string& path) override {
    const auto compression = CompressionOfName(path);
    if (header_lines_ > 0 || !UnsupportedSetting().empty() || !compression.ok() ||
        *compression != arrow::Compression::UNCOMPRESSED) {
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
  std::string Property(std::string_view key) const { return PropertyIgnoreCase(properties_, key); }
  int64_t Count(std::string_view key) const { return ParseInt64(Property(key)).value_or(0); }

  // A property that changes where lines end or how they are encoded.
  std::string UnsupportedSetting() const {
    if (footer_lines_ > 0) return "skip.footer.line.count";
    if (!Property("textinputformat.record.delimiter").empty()) {
      return "textinputformat.record.delimiter";
    }
    const std::string encoding = AsciiLower(Property("serialization.encoding"));
    return encoding.empty() || encoding == "utf-8" || encoding == "utf8" ? ""
                                                                         : "serialization.encoding";
  }

  absl::StatusOr<std::unique_ptr<LineCodec>> MakeCodec(const std::string& path,
                                                       const std::vector<Column>& columns) const {
    std::string setting = UnsupportedSetting();
    for (const char* key : {"timestamp.formats", "hive.lazysimple.extended_boolean_literal"}) {
      if (!Property(key).empty()) setting = key;
    }
    if (!setting.empty()) {
      return UnsupportedFile(path, "the table property " + setting + " is not supported; use Hive");
    }
    if (IsJsonSerde(Property(kSerdeProperty))) return MakeJsonCodec(columns);
    return MakeDelimitedCodec(columns, properties_);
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
