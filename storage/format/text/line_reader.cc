#include "storage/format/text/line_reader.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/file_errors.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::format {

// Tells from a file's first lines whether another delimiter than the table's separates its fields.
// Hive lets a line lack its last fields, so the absence of the table's shows nothing by itself.
class LineReader::DelimiterCheck {
 public:
  DelimiterCheck(std::string delimiter, int64_t columns)
      : delimiter_(std::move(delimiter)), gaps_(columns - 1) {}

  void Observe(std::string_view line) {
    constexpr int kSampleLines = 100;
    if (lines_ == kSampleLines || line.empty() || gaps_ == 0 || delimiter_.empty()) return;
    ++lines_;
    if (const std::optional<char> other = OtherDelimiter(line)) ++lines_with_[*other];
  }

  std::string warning() const {
    for (const auto& [other, lines] : lines_with_) {
      if (2 * lines <= lines_) continue;
      return fmt::format(
          "has {} between its fields, but the table's delimiter is {}; check ROW FORMAT in the DDL",
          Literal({&other, 1}),
          Literal(delimiter_));
    }
    return "";
  }

 private:
  static std::string Literal(std::string_view text) {
    return "'" + absl::CEscape({text.data(), text.size()}) + "'";
  }

  std::optional<char> OtherDelimiter(std::string_view line) const {
    if (line.find(delimiter_) == std::string_view::npos) {
      for (const char other : std::string_view("\x01\t|;,")) {
        if (line.find(other) != std::string_view::npos) return other;
      }
      return std::ranges::count(line, ' ') >= gaps_ ? std::optional(' ') : std::nullopt;
    }
    // Values may have the table's delimiter, if that is a comma or the like.
    if (delimiter_.size() > 1 || !absl::ascii_isprint(delimiter_[0]) ||
        std::ranges::count(line, delimiter_[0]) >= gaps_)
      return std::nullopt;
    for (const char other : {'\x01', '\t', '|', ';'}) {
      if (std::ranges::count(line, other) == gaps_) return other;
    }
    return std::nullopt;
  }

  const std::string delimiter_;
  const int64_t gaps_;  // between the columns
  int lines_ = 0;
  std::map<char, int> lines_with_;
};

LineReader::LineReader(std::string path,
                       std::vector<Column> columns,
                       std::unique_ptr<LineCodec> codec,
                       const Properties& properties)
    : path_(std::move(path)),
      columns_(std::move(columns)),
      codec_(std::move(codec)),
      header_lines_(
          ParseInt64(PropertyIgnoreCase(properties, "skip.header.line.count")).value_or(0)),
      footer_lines_(
          ParseInt64(PropertyIgnoreCase(properties, "skip.footer.line.count")).value_or(0)),
      rows_(columns_),
      delimiters_(std::make_unique<DelimiterCheck>(codec_->delimiter(), std::ssize(columns_))) {}

LineReader::~LineReader() = default;

absl::Status LineReader::Start(const std::vector<std::string>& names) {
  std::vector<Column> wanted = columns_;
  std::erase_if(wanted,
                [&](const Column& column) { return std::ranges::count(names, column.name) == 0; });
  return codec_->StartReading(wanted);
}

std::string LineReader::warning() const {
  if (std::string other = delimiters_->warning(); !other.empty()) return other;
  return codec_->understood_nothing()
             ? "has no field that fits the table's columns, so all its values read as null; "
               "check the columns, format and delimiters in the DDL"
             : "";
}

absl::Status LineReader::AddLine(std::string_view line) {
  if (++lines_ <= header_lines_) return absl::OkStatus();
  if (footer_lines_ > 0) {
    if (std::ssize(last_lines_) > footer_lines_) last_lines_.pop_front();
    last_lines_.emplace_back(line);
    if (std::ssize(last_lines_) <= footer_lines_) return absl::OkStatus();
    line = last_lines_.front();
  }
  delimiters_->Observe(line);
  const absl::Status status = codec_->Parse(line, rows_);
  if (status.ok()) return absl::OkStatus();
  const std::string problem = fmt::format("line {}: {}", lines_ - footer_lines_, MessageOf(status));
  return ReasonOf(status) == ErrorReason::kInvalidRequest ? DamagedFile(path_, problem)
                                                          : UnsupportedFile(path_, problem);
}

absl::Status UnsupportedProperty(const std::string& path, std::string_view key) {
  return UnsupportedFile(path,
                         fmt::format("the table property {} is not supported; use Hive", key));
}

std::string_view PropertyThatChangesLines(const Properties& properties) {
  constexpr std::string_view kDelimiter = "textinputformat.record.delimiter";
  constexpr std::string_view kEncoding = "serialization.encoding";
  if (!PropertyIgnoreCase(properties, kDelimiter).empty()) return kDelimiter;
  const std::string encoding = AsciiLower(PropertyIgnoreCase(properties, kEncoding));
  return encoding.empty() || encoding == "utf-8" || encoding == "utf8" ? "" : kEncoding;
}

absl::Status CheckTextSettings(const std::string& path, const Properties& properties) {
  std::string_view key = PropertyThatChangesLines(properties);
  if (!PropertyIgnoreCase(properties, "timestamp.formats").empty()) key = "timestamp.formats";
  return key.empty() ? absl::OkStatus() : UnsupportedProperty(path, key);
}

absl::StatusOr<std::unique_ptr<LineCodec>> MakeLineCodec(const std::string& path,
                                                         const std::vector<Column>& columns,
                                                         const Properties& properties) {
  SKEP_RETURN_IF_ERROR(CheckTextSettings(path, properties));
  const std::string serde = PropertyIgnoreCase(properties, kSerdeProperty);
  if (IsJsonSerde(serde)) return MakeJsonCodec(columns, properties);
  if (IsCsvSerde(serde)) return MakeCsvCodec(columns, properties);
  return MakeDelimitedCodec(columns, properties);
}

}  // namespace skep::format
