#include "client/ingest/row_source.h"

#include <utility>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

FileFormat BinaryFormatOf(InputFormat format, std::string_view head) {
  switch (format) {
    case InputFormat::kParquet:
      return FileFormat::kParquet;
    case InputFormat::kOrc:
      return FileFormat::kOrc;
    case InputFormat::kAvro:
      return FileFormat::kAvro;
    default:
      return format::DetectFormat(head);
  }
}

bool LooksLikeJson(std::string_view head) {
  head = TrimBlanks(head);
  // So that the error is about the comment.
  while ((head.starts_with('#') || head.starts_with('/')) &&
         head.find('\n') != std::string_view::npos)
    head = TrimBlanks(head.substr(head.find('\n')));
  return head.starts_with('{') ||
         (head.starts_with('[') && TrimBlanks(head.substr(1)).starts_with('{'));
}

}  // namespace

absl::StatusOr<std::unique_ptr<RowSource>> OpenRowSource(fs::FileSystem& fs,
                                                         const std::string& path,
                                                         const InputOptions& options) {
  SKEP_ASSIGN_OR_RETURN(auto input, TextInput::Open(path, options.encoding));
  SKEP_RETURN_IF_ERROR(input->FillSample(4096, 1));
  const std::string_view head = input->text().substr(0, 4096);
  const FileFormat binary = BinaryFormatOf(options.format, head);
  if (binary != FileFormat::kText && binary != FileFormat::kOther) {
    if (input->is_plain_file()) return OpenFileSource(fs, path, binary, options);
    return InputError(input->name(),
                      std::string(FileFormatName(binary)) +
                          " cannot be read from a pipe or from gzip; save it as a file first");
  }
  if (head.starts_with("PK\x03\x04") || head.starts_with("\xD0\xCF\x11\xE0")) {
    return InputError(input->name(), "is a spreadsheet or a zip archive; save it as CSV");
  }
  if (head.find('\0') != std::string_view::npos) {
    return InputError(input->name(),
                      "is not text, Parquet, ORC or Avro; for UTF-16 give --encoding UTF-16LE");
  }
  if (options.format == InputFormat::kJsonLines ||
      (options.format == InputFormat::kDetect && LooksLikeJson(head))) {
    return MakeJsonSource(std::move(input), options);
  }
  const bool tabs = options.format == InputFormat::kTsv && options.delimiter == 0;
  return MakeCsvSource(std::move(input), tabs ? '\t' : options.delimiter, options);
}

}  // namespace skep::ingest
