#include "client/cli/rows/ingest_options.h"

#include <map>
#include <string>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/table_format.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/output/human.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

absl::Status SetCommitEvery(const std::vector<std::string>& values, ingest::IngestOptions* out) {
  for (const std::string& value : values) {
    const std::optional<int64_t> rows = ParseInt64(value);
    const std::optional<std::chrono::milliseconds> span = ParseSpan(value);
    if (rows && *rows > 0) {
      out->commit_rows = *rows;
    } else if (!rows && span) {
      out->commit_interval = span;
    } else {
      return UsageError("--commit-every takes a number of rows or a time such as 30s, not '" +
                        Printable(value) + "'");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ingest::InputOptions> InputOptionsOf(const Run& run, const Ingest& options) {
  using ingest::InputFormat;
  static const auto* const formats =
      new std::map<std::string, InputFormat>{{"", InputFormat::kDetect},
                                             {"csv", InputFormat::kCsv},
                                             {"tsv", InputFormat::kTsv},
                                             {"json", InputFormat::kJsonLines},
                                             {"jsonl", InputFormat::kJsonLines},
                                             {"parquet", InputFormat::kParquet},
                                             {"orc", InputFormat::kOrc},
                                             {"avro", InputFormat::kAvro}};
  ingest::InputOptions input{.format = formats->at(options.format),
                             .encoding = options.encoding,
                             .header = !options.no_header,
                             .quoting = !options.no_quoting,
                             .null_text = options.null_text,
                             .ignore_extra_columns = options.ignore_extra_columns,
                             .keep_blank_rows = options.keep_blank_rows,
                             .skip_blank_rows = options.skip_blank_rows,
                             .keep_all_rows = options.keep_all_rows,
                             .header_rows = options.header_rows,
                             .skip_footer = options.skip_footer,
                             .skip_lines = options.skip_lines};
  const bool tab = options.delimiter == "tab" || options.delimiter == "\\t";
  if (!tab && (options.delimiter.size() > 1 || options.delimiter.find_first_of("\"\r\n") == 0)) {
    return UsageError("--delimiter takes one ASCII character other than a quote, or 'tab'");
  }
  input.delimiter = tab ? '\t' : options.delimiter.c_str()[0];
  if (options.date_order == "dmy") input.date_order = ingest::DateOrder::kDayFirst;
  if (options.date_order == "mdy") input.date_order = ingest::DateOrder::kMonthFirst;
  if (options.decimal == "point") input.decimal_mark = ingest::DecimalMark::kPoint;
  if (options.decimal == "comma") input.decimal_mark = ingest::DecimalMark::kComma;
  if (options.escapes == "none") input.escapes = ingest::Escapes::kNone;
  if (options.escapes == "quoted") input.escapes = ingest::Escapes::kQuoted;
  if (options.escapes == "all") input.escapes = ingest::Escapes::kAll;
  if (options.binary == "text") input.binary = ingest::BinaryEncoding::kText;
  if (options.binary == "hex") input.binary = ingest::BinaryEncoding::kHex;
  if (options.binary == "base64") input.binary = ingest::BinaryEncoding::kBase64;
  if (options.binary == "escaped") input.binary = ingest::BinaryEncoding::kEscaped;
  if (!input.null_text) input.null_text = run.global().null_text;
  input.empty_as_null = run.global().empty_as_null;
  if (input.empty_as_null && input.null_text) return UsageError("--empty-as-null excludes --null");
  return input;
}

absl::StatusOr<client::MergeOptions> MergeOptionsOf(const Run& run, const Ingest& options) {
  using Matched = client::MergeOptions::Matched;
  client::MergeOptions merge{.on = options.merge_on, .lock = run.lock_options()};
  if (options.when_matched == "delete") merge.when_matched = Matched::kDelete;
  if (options.when_matched == "ignore") merge.when_matched = Matched::kIgnore;
  merge.insert_unmatched = options.when_not_matched.empty() ? merge.when_matched != Matched::kDelete
                                                            : options.when_not_matched == "insert";
  if (options.memory_limit.empty()) return merge;
  merge.memory = ParseByteSize(options.memory_limit).value_or(0);
  if (merge.memory >= 1'000'000) return merge;
  return UsageError("--memory-limit takes a size of at least 1MB, such as 2GB, not '" +
                    Printable(options.memory_limit) + "'");
}

}  // namespace

std::string DescribeNewTable(const client::TableSpec& spec, bool dry_run) {
  const auto text_of = [](const client::ColumnSpec& one) { return one.name + " " + one.type; };
  std::string text = fmt::format("{} {} ({})",
                                 dry_run ? "would create" : "created",
                                 spec.name.ToString(),
                                 JoinText(spec.columns, ", ", text_of));
  if (!spec.partition_columns.empty())
    text += " partitioned by (" + JoinText(spec.partition_columns, ", ", text_of) + ")";
  return Printable(text);
}

absl::StatusOr<ingest::IngestOptions> IngestOptionsOf(Run& run, const Ingest& options) {
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(options.resource, Scope::kTable));
  ingest::IngestOptions out{.table = resource.name(),
                            .partition = resource.partition,
                            .overwrite = options.overwrite,
                            .batch_size = options.batch_size,
                            .source = options.source,
                            .dry_run = run.global().dry_run,
                            .overwrite_lock = run.lock_options(),
                            .path_partitions = !options.no_path_partitions};
  if (!run.global().columns.empty() || run.global().limit > 0) {
    return UsageError("ingest does not take --columns or --limit");
  }
  for (const std::string& file : options.files) {
    out.inputs.push_back(file == "-" ? file : run.AbsolutePath(file));
  }
  if (out.inputs.empty() && run.io().in_is_terminal && options.kafka.brokers.empty()) {
    return UsageError("name the files to ingest, or pipe the rows in");
  }
  if (out.inputs.empty()) out.inputs = {"-"};
  SKEP_ASSIGN_OR_RETURN(out.input, InputOptionsOf(run, options));
  SKEP_RETURN_IF_ERROR(SetCommitEvery(options.commit_every, &out));
  if (!options.merge_on.empty()) {
    SKEP_ASSIGN_OR_RETURN(out.merge, MergeOptionsOf(run, options));
  }
  if (!options.create) return out;
  if (!resource.partition.empty()) {
    return UsageError("--create takes DB.TABLE; name partition columns with --partitioned-by");
  }
  client::TableSpec& spec = out.create.emplace();
  SKEP_ASSIGN_OR_RETURN(const FileFormat format,
                        ParseTableFormat(options.stored_as, &spec.properties));
  spec.format = FileFormatName(format);
  for (const std::string& name : options.partitioned_by) spec.partition_columns.push_back({name});
  return out;
}

}  // namespace skep::cli
