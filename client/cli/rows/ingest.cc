#include "skep/ingest.h"

#include <algorithm>
#include <map>
#include <string>
#include <thread>

#include <absl/synchronization/notification.h>
#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/table_format.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "client/cli/output/print.h"
#include "storage/base/counted.h"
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

absl::StatusOr<ingest::InputOptions> InputOptionsOf(const Ingest& options) {
  using ingest::InputFormat;
  static const auto* const formats =
      new std::map<std::string, InputFormat>{{"", InputFormat::kDetect},
                                             {"csv", InputFormat::kCsv},
                                             {"tsv", InputFormat::kTsv},
                                             {"jsonl", InputFormat::kJsonLines},
                                             {"parquet", InputFormat::kParquet},
                                             {"orc", InputFormat::kOrc},
                                             {"avro", InputFormat::kAvro}};
  ingest::InputOptions input{.format = formats->at(options.format),
                             .encoding = options.encoding,
                             .header = !options.no_header,
                             .quoting = !options.no_quoting,
                             .null_text = options.null_text,
                             .ignore_extra_columns = options.ignore_extra_columns};
  const bool tab = options.delimiter == "tab" || options.delimiter == "\\t";
  if (!tab && (options.delimiter.size() > 1 || options.delimiter.find_first_of("\"\r\n") == 0)) {
    return UsageError("--delimiter takes one ASCII character other than a quote, or 'tab'");
  }
  input.delimiter = tab ? '\t' : options.delimiter.c_str()[0];
  if (options.date_order == "dmy") input.date_order = ingest::DateOrder::kDayFirst;
  if (options.date_order == "mdy") input.date_order = ingest::DateOrder::kMonthFirst;
  if (options.decimal == "point") input.decimal_mark = ingest::DecimalMark::kPoint;
  if (options.decimal == "comma") input.decimal_mark = ingest::DecimalMark::kComma;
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

absl::StatusOr<ingest::IngestOptions> IngestOptionsOf(Run& run, const Ingest& options) {
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(options.resource, Scope::kTable));
  ingest::IngestOptions out{.table = resource.name(),
                            .partition = resource.partition,
                            .overwrite = options.overwrite,
                            .batch_size = options.batch_size,
                            .source = options.source,
                            .dry_run = run.global().dry_run,
                            .overwrite_lock = run.lock_options()};
  if (!run.global().columns.empty() || run.global().limit > 0) {
    return UsageError("ingest does not take --columns or --limit");
  }
  for (const std::string& file : options.files) {
    out.inputs.push_back(file == "-" ? file : run.AbsolutePath(file));
  }
  if (out.inputs.empty() && run.io().in_is_terminal) {
    return UsageError("name the files to ingest, or pipe the rows in");
  }
  if (out.inputs.empty()) out.inputs = {"-"};
  SKEP_ASSIGN_OR_RETURN(out.input, InputOptionsOf(options));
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

std::string ColumnList(const std::vector<client::ColumnSpec>& columns) {
  std::vector<std::string> parts;
  parts.reserve(columns.size());
  for (const client::ColumnSpec& column : columns) parts.push_back(column.name + " " + column.type);
  return Printable("(" + JoinText(parts, ", ") + ")");
}

// One line on a terminal, rewritten in place.
class IngestProgressLine {
 public:
  IngestProgressLine(Run& run, const std::vector<std::string>& inputs)
      : io_(run.io()), enabled_(io_.err_is_terminal && !run.global().quiet) {
    for (const std::string& path : inputs) {
      if (const auto info = io_.fs.Stat(path); info.ok()) total_bytes_ += info->size;
    }
  }

  void Show(const ingest::IngestProgress& progress) {
    if (!enabled_ || io_.clock.MonoNow() < due_) return;
    due_ = io_.clock.MonoNow() + std::chrono::milliseconds(200);
    std::string line = Counted(progress.rows, "row");
    if (progress.transactions > 0) line += fmt::format(", {} committed", progress.committed_rows);
    if (progress.skipped_rows > 0) line += fmt::format(", {} skipped", progress.skipped_rows);
    if (progress.bytes_read > 0) line += ", " + FormatBytes(progress.bytes_read);
    if (progress.bytes_read > 0 && total_bytes_ >= progress.bytes_read) {
      line += fmt::format(" ({}%)", 100 * progress.bytes_read / total_bytes_);
    }
    io_.err << '\r' << line << "\x1b[K" << std::flush;
  }

  void Clear() {
    if (enabled_) io_.err << "\r\x1b[K" << std::flush;
  }

 private:
  Context& io_;
  const bool enabled_;
  int64_t total_bytes_ = 0;
  MonoTime due_;
};

// An interrupted ingest first finishes its call to the server, which may take until --timeout.
// After a few seconds of that, signals end the process again.
class InterruptWatcher {
 public:
  explicit InterruptWatcher(Run& run) : thread_([this, &run] { Watch(run); }) {}
  ~InterruptWatcher() {
    done_.Notify();
    thread_.join();
  }
  InterruptWatcher(const InterruptWatcher&) = delete;
  InterruptWatcher& operator=(const InterruptWatcher&) = delete;

 private:
  void Watch(Run& run) {
    while (!run.io().interrupted) {
      if (done_.WaitForNotificationWithTimeout(absl::Milliseconds(100))) return;
    }
    if (done_.WaitForNotificationWithTimeout(absl::Seconds(5))) return;
    run.Warn("the open transaction has not ended yet; another Ctrl-C leaves it to its lease");
    run.io().catch_interrupts(false);
  }

  absl::Notification done_;
  std::thread thread_;
};

absl::Status PrintIngested(Run& run,
                           const ingest::IngestOptions& ingesting,
                           const ingest::IngestProgress& done,
                           bool created) {
  const bool dry_run = ingesting.dry_run;
  const std::string table = ingesting.table.ToString();
  std::string text = fmt::format("{} {} into {} in {}",
                                 dry_run ? "would ingest" : "ingested",
                                 Counted(done.rows, "row"),
                                 table,
                                 Counted(done.transactions, "transaction"));
  if (done.skipped_rows > 0) {
    text += "; skipped " + Counted(done.skipped_rows, "row") + " ingested earlier";
  }
  Json reply = {{"table", table},
                {"created", created},
                {"rows", done.rows},
                {"skippedRows", done.skipped_rows},
                {"transactions", done.transactions},
                {"dryRun", dry_run}};
  if (ingesting.merge) {
    const auto [inserted, updated, deleted] = done.merged;
    text += fmt::format("; {} inserted, {} updated, {} deleted", inserted, updated, deleted);
    reply["merged"] = {{"inserted", inserted}, {"updated", updated}, {"deleted", deleted}};
  }
  return PrintReply(run, reply, text + "\n");
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Ingest& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(ingest::IngestOptions ingesting, IngestOptionsOf(run, options));
  const bool dry_run = ingesting.dry_run;
  const std::string table = ingesting.table.ToString();
  IngestProgressLine line(run, ingesting.inputs);
  bool created = false;
  if (!ingesting.input.null_text) ingesting.input.null_text = run.global().null_text;
  ingesting.input.on_warning = [&](const std::string& message) {
    line.Clear();
    run.Warn(message);
  };
  ingesting.on_create = [&](const client::TableSpec& spec) {
    created = true;
    const auto& keys = spec.partition_columns;
    line.Clear();
    run.Say((dry_run ? "would create " : "created ") + table + " " + ColumnList(spec.columns) +
            (keys.empty() ? "" : " partitioned by " + ColumnList(keys)));
  };
  // Until the first call Ctrl-C ends the process, which may be waiting for a pipe's first line.
  bool catching = false;
  ingesting.on_progress = [&](const ingest::IngestProgress& progress) {
    if (!std::exchange(catching, true)) run.io().catch_interrupts(true);
    line.Show(progress);
    return run.io().interrupted ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.streaming_session());
  const auto done = [&] {
    const InterruptWatcher watcher(run);
    return session->Ingest(ingesting);
  }();
  run.io().catch_interrupts(false);
  line.Clear();
  SKEP_RETURN_IF_ERROR(done.status());
  SKEP_RETURN_IF_ERROR(PrintIngested(run, ingesting, *done, created));
  return kDone;
}

}  // namespace skep::cli
