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

// A value may have a zero byte, but a header has none. From bcp, it can be a whole field.
bool LooksBinary(std::string_view head) {
  if (head.find('\0') == std::string_view::npos) return false;
  const std::string_view line = head.substr(0, head.find('\n', head.find_first_not_of("\r\n")));
  const auto ends_field = [&](size_t at) {
    return at >= line.size() || line.substr(at, 1).find_first_of("\t,;|\r\n") == 0;
  };
  for (size_t at = line.find('\0'); at != std::string_view::npos; at = line.find('\0', at + 1)) {
    if ((at > 0 && !ends_field(at - 1)) || !ends_field(at + 1)) return true;
  }
  return !IsValidUtf8(line);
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

int64_t CountFields(const HiveType& type) {
  int64_t count = 1;
  for (const HiveType& child : type.children) count += CountFields(child);
  return count;
}

absl::StatusOr<Target> TargetOf(const client::TableDescription& table) {
  if (table.view) {
    const std::string name = table.name.ToString();
    return MakeError(ErrorReason::kOperationNotAllowed,
                     name + (table.view->materialized ? " is a materialized" : " is a") +
                         " view; write to its sources",
                     {{"table", name}, {"operation", "ingest"}});
  }
  Target target{.data_columns = table.columns.size()};
  for (const auto* specs : {&table.columns, &table.partition_columns}) {
    for (const client::ColumnSpec& spec : *specs) {
      SKEP_ASSIGN_OR_RETURN(HiveType type, ParseStoredType(spec.type));
      target.columns.push_back({.name = spec.name, .type = std::move(type)});
    }
  }
  for (size_t i = 0; i < target.data_columns; ++i) {
    const auto gives_default = [&](const TableConstraint& one) {
      return one.enabled && one.kind == TableConstraint::Kind::kDefault &&
             one.columns[0] == target.columns[i].name;
    };
    if (std::ranges::any_of(table.constraints, gives_default))
      target.defaulted.push_back(static_cast<int>(i));
  }
  return target;
}

absl::StatusOr<std::unique_ptr<RowSource>> OpenRowSource(fs::FileSystem& fs,
                                                         const std::string& path,
                                                         std::unique_ptr<TextInput> input,
                                                         const SourceOptions& options) {
  SKEP_RETURN_IF_ERROR(input->FillSample(4096, 1));
  const std::string_view head = input->text().substr(0, 4096);
  const FileFormat binary = BinaryFormatOf(options.format, head);
  const bool is_binary = binary != FileFormat::kText && binary != FileFormat::kOther;
  const bool delimited = !options.header && head.find_first_of("\t\x01") < head.find('\n');
  const bool is_json =
      options.format == InputFormat::kJsonLines ||
      (options.format == InputFormat::kDetect && LooksLikeJson(head) && !delimited);
  if ((is_binary || is_json) &&
      (options.skip_lines > 0 || options.skip_footer > 0 || options.header_rows > 1))
    return InputError(
        input->name(),
        "is not delimited text, so --skip-lines, --header-rows and --skip-footer do not apply");
  if (is_binary) {
    if (input->is_plain_file()) return OpenFileSource(fs, path, binary, options);
    return InputError(
        input->name(),
        std::string(FileFormatName(binary)) +
            " cannot be read from a pipe or from a compressed file; save it as a file first");
  }
  if (head.starts_with("PK\x03\x04") || head.starts_with("\xD0\xCF\x11\xE0")) {
    return InputError(input->name(), "is a spreadsheet or a zip archive; save it as CSV");
  }
  if (LooksBinary(head) && binary == FileFormat::kOther) {
    return InputError(
        input->name(),
        "is a SequenceFile or an RCFile, which does not record its columns. Define an "
        "external table over its directory, and copy that with INSERT INTO ... SELECT");
  }
  if (LooksBinary(head)) {
    return InputError(input->name(),
                      "is not UTF-8 text, Parquet, ORC or Avro. For other text give --encoding, "
                      "such as UTF-16LE. If its compression is not gzip, bzip2, "
                      "zstd, xz or lz4, decompress it. From SQL Server, export with bcp -c");
  }
  if (is_json) return MakeJsonSource(std::move(input), options);
  const bool tabs = options.format == InputFormat::kTsv && options.delimiter == 0;
  return MakeCsvSource(std::move(input), tabs ? '\t' : options.delimiter, options);
}

}  // namespace skep::ingest
