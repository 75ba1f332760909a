#pragma once

// The arguments of Session::Ingest.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "skep/merge.h"
#include "skep/table.h"

namespace skep::ingest {

enum class InputFormat { kDetect, kCsv, kTsv, kJsonLines, kParquet, kOrc, kAvro };
enum class DateOrder { kDetect, kDayFirst, kMonthFirst };
enum class DecimalMark { kDetect, kPoint, kComma };

// Where a backslash begins an escape.
enum class Escapes {
  kDetect,
  kNone,    // RFC 4180: a quote within quotes is doubled
  kQuoted,  // Spark: \" and \\ within quotes
  kAll,     // PostgreSQL's and MySQL's text format; between tabs, quotes are ordinary text
};

// How the values of binary columns are spelled, unless they begin with "base64:".
enum class BinaryEncoding { kDetect, kText, kHex, kBase64, kEscaped };

struct InputOptions {
  InputFormat format = InputFormat::kDetect;
  std::string encoding;  // an iconv name; empty: UTF-8, or UTF-16 with a byte order mark
  char delimiter = 0;    // 0: detect
  bool header = true;
  bool quoting = true;
  std::optional<std::string> null_text;  // unset: an empty field and the usual markers
  DateOrder date_order = DateOrder::kDetect;
  DecimalMark decimal_mark = DecimalMark::kDetect;
  bool ignore_extra_columns = false;
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};
  Escapes escapes = Escapes::kDetect;
  BinaryEncoding binary = BinaryEncoding::kDetect;
  bool keep_blank_rows = false;
  // In CSV and TSV, an empty field and \N are null even within quotes, as up to release 0.3.0.
  bool empty_as_null = false;
  bool skip_blank_rows = false;
  // Rows that look like totals, units, a repeated header or a rule of dashes are data.
  bool keep_all_rows = false;
  int32_t header_rows = 0;  // those after the first, such as units, are skipped; 0: detect
  int32_t skip_footer = 0;  // lines at the end of each input
  int32_t skip_lines = 0;   // and at its start
};

struct IngestProgress {
  int64_t rows = 0;            // written by this run, committed or not
  int64_t committed_rows = 0;  // of `rows`
  int64_t skipped_rows = 0;    // committed by an earlier run of the same source
  int64_t transactions = 0;
  int64_t bytes_read = 0;
  client::MergeResult merged;  // committed
};

struct IngestOptions {
  TableName table;
  std::string partition;            // canonical name; empty: each row's values choose it
  std::vector<std::string> inputs;  // absolute paths, or "-" for standard input; at least one
  InputOptions input;

  // If the table does not exist, it is created like this, with the columns of the first input.
  // `partition_columns` need only names.
  std::optional<client::TableSpec> create;
  bool overwrite = false;  // needs a single transaction
  // Merges the rows of each transaction instead of appending them. Not with `partition`.
  std::optional<client::MergeOptions> merge;
  // Commit when a transaction has this many rows, or this long after its first row.
  int64_t commit_rows = INT64_MAX;
  std::optional<std::chrono::milliseconds> commit_interval;
  int32_t batch_size = 0;  // as in StreamOptions
  // If set, the position is committed with the rows, and rows before it are skipped.
  std::string source;
  bool dry_run = false;  // parse everything and change nothing

  // Called with the inferred table before it is created.
  std::function<void(const client::TableSpec&)> on_create = [](const auto&) {};
  // Called at least ten times a second while rows or a pipe are awaited. An error aborts the open
  // transaction and ends the ingest.
  std::function<absl::Status(const IngestProgress&)> on_progress = [](const auto&) {
    return absl::OkStatus();
  };

  client::LockOptions overwrite_lock = {};
  // Whether directories KEY=VALUE in the paths of `inputs` give partition values. Those inside an
  // input directory always give values.
  bool path_partitions = true;
  std::optional<client::LockOptions> append_lock = {};  // as StreamOptions::lock

  bool is_stream() const { return commit_rows != INT64_MAX || commit_interval.has_value(); }
};

}  // namespace skep::ingest
