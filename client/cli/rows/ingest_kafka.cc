#include <chrono>
#include <cstdlib>
#include <map>
#include <stop_token>
#include <string>
#include <thread>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/interrupts.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/terminal.h"
#include "client/cli/rows/ingest_options.h"
#include "client/ingest/text_input.h"
#include "client/kafka/client_config.h"
#include "client/kafka/ingest_topic.h"
#include "storage/base/charset.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

absl::StatusOr<kafka::ClientConfig> ClientConfigOf(Run& run, const KafkaInput& options) {
  kafka::ClientConfig config;
  if (!options.config_file.empty()) {
    const std::string name = Printable(options.config_file);
    SKEP_ASSIGN_OR_RETURN(const auto file,
                          ingest::TextInput::Open(run.AbsolutePath(options.config_file), ""));
    SKEP_RETURN_IF_ERROR(file->FillSample(1 << 20, INT64_MAX));
    if (const char* const utf16 = DetectUtf16(file->text()))
      return UsageError(fmt::format("{} is in {}; save it as UTF-8", name, utf16));
    if (!IsValidUtf8(file->text()))
      run.Warn(name + " is not in UTF-8; its bytes are used unchanged");
    SKEP_ASSIGN_OR_RETURN(config, kafka::ParseClientConfig(options.config_file, file->text()));
  }
  config.erase("metadata.broker.list");  // another name of the same setting
  config[kafka::kBrokersSetting] = options.brokers;
  if (!options.registry.empty()) config[kafka::kRegistrySetting] = options.registry;
  const auto registry = config.find(kafka::kRegistrySetting);
  if (registry == config.end()) return config;
  const std::string& url = registry->second;
  if ((url.starts_with("http://") || url.starts_with("https://")) &&
      url.find_first_of("@,") == std::string::npos)
    return config;
  return UsageError(fmt::format(
      "{} takes one http:// or https:// URL, without quotes; a password belongs in "
      "--kafka-config, as {}=USER:PASSWORD",
      options.registry.empty()
          ? fmt::format("{} in {}", kafka::kRegistrySetting, Printable(options.config_file))
          : "--schema-registry",
      kafka::kRegistryUserSetting));
}

absl::Status ChooseFormats(const KafkaInput& given, kafka::TopicOptions* options) {
  using ingest::InputFormat;
  using kafka::KeyFormat;
  const bool has_registry = options->config.contains(kafka::kRegistrySetting);
  InputFormat& format = options->input.format;
  if (format == InputFormat::kDetect)
    format = has_registry ? InputFormat::kAvro : InputFormat::kJsonLines;
  if (format == InputFormat::kOrc || format == InputFormat::kParquet)
    return UsageError("with --kafka, --format is json, csv, tsv or avro");
  options->key_format = given.key_format == "text"      ? KeyFormat::kText
                        : given.key_format == "bytes"   ? KeyFormat::kBytes
                        : given.key_format == "json"    ? KeyFormat::kJson
                        : given.key_format == "avro"    ? KeyFormat::kAvro
                        : given.key_format == "integer" ? KeyFormat::kInteger
                        : given.key_format == "none"    ? KeyFormat::kNone
                                                        : KeyFormat::kDetect;
  if ((options->create || given.add_columns) && format != InputFormat::kAvro &&
      format != InputFormat::kJsonLines)
    return UsageError("--create and --add-columns need messages with a schema, in JSON or Avro");
  if (!has_registry && (format == InputFormat::kAvro || options->key_format == KeyFormat::kAvro))
    return UsageError("Avro messages need --schema-registry URL");
  return absl::OkStatus();
}

absl::StatusOr<std::map<int32_t, int64_t>> ParseSkips(const std::vector<std::string>& values) {
  std::map<int32_t, int64_t> skips;
  for (const std::string& value : values) {
    const size_t colon = value.find(':');
    const int64_t partition = ParseInt64(value.substr(0, colon)).value_or(-1);
    const int64_t offset = ParseInt64(value.substr(colon + 1)).value_or(-1);
    if (colon == std::string::npos || partition < 0 || partition > INT32_MAX || offset < 0)
      return UsageError("--skip-to takes PARTITION:OFFSET, not '" + Printable(value) + "'");
    skips[static_cast<int32_t>(partition)] = offset;
  }
  return skips;
}

absl::StatusOr<std::map<int32_t, kafka::Rewind>> ParseRewinds(
    const std::vector<std::string>& values) {
  std::map<int32_t, kafka::Rewind> rewinds;
  for (const std::string& value : values) {
    std::vector<int64_t> numbers;
    for (const std::string_view part : SplitText(value, ':'))
      numbers.push_back(ParseInt64(part).value_or(-1));
    if (numbers.size() != 3 || numbers[0] < 0 || numbers[0] > INT32_MAX || numbers[2] < 0 ||
        numbers[2] >= numbers[1]) {
      return UsageError("--rewind takes PARTITION:FROM:TO, with TO less than FROM, not '" +
                        Printable(value) + "'");
    }
    rewinds[static_cast<int32_t>(numbers[0])] = {numbers[1], numbers[2]};
  }
  return rewinds;
}

absl::StatusOr<kafka::TopicOptions> TopicOptionsOf(Run& run, const Ingest& given) {
  const KafkaInput& kafka = given.kafka;
  SKEP_ASSIGN_OR_RETURN(const ingest::IngestOptions common, IngestOptionsOf(run, given));
  kafka::TopicOptions options{
      .topic = kafka.topic,
      .table = common.table,
      .partition = common.partition,
      .source = given.source.empty() ? kafka.topic : given.source,
      .create = common.create,
      .add_columns = kafka.add_columns || (common.create && !common.input.ignore_extra_columns),
      .input = {common.input},
      .columns = {kafka.key_column, kafka.partition_column, kafka.offset_column, kafka.time_column},
      .encoded_as = kafka.encoded_as,
      .merge = common.merge,
      .ignore_tombstones = kafka.ignore_tombstones,
      .ignore_expired_tombstones = kafka.ignore_expired_tombstones,
      .whole_documents = kafka.whole_documents,
      .start_at_end = kafka.start == "latest",
      .until_end = kafka.until_end || common.dry_run,
      .commit_messages = common.commit_rows,
      .dry_run = common.dry_run};
  options.timeout = run.global().timeout.value_or(options.timeout);
  options.commit_interval = common.commit_interval.value_or(options.commit_interval);
  if (options.merge && !options.partition.empty())
    return UsageError("a merge works on the whole table; name it without a partition");
  SKEP_ASSIGN_OR_RETURN(options.config, ClientConfigOf(run, kafka));
  if (!kafka.unavailable_value.empty()) {
    SKEP_ASSIGN_OR_RETURN(options.placeholder,
                          kafka::Placeholder::FromSetting(kafka.unavailable_value));
  }
  SKEP_RETURN_IF_ERROR(ChooseFormats(kafka, &options));
  SKEP_ASSIGN_OR_RETURN(options.skip_to, ParseSkips(kafka.skip_to));
  SKEP_ASSIGN_OR_RETURN(options.rewind, ParseRewinds(kafka.rewind));
  if (kafka.reject_table.empty()) return options;
  SKEP_ASSIGN_OR_RETURN(const Resource rejects, ParseResource(kafka.reject_table, Scope::kTable));
  if (!rejects.partition.empty() || rejects.name() == options.table)
    return UsageError("--reject-table takes another table, as DB.TABLE");
  options.reject_table = rejects.name();
  return options;
}

// On a terminal, one line that is rewritten every second. Elsewhere, a line a minute.
class RateReport {
 public:
  explicit RateReport(Run& run) : run_(run), since_(run.io().clock.MonoNow()) {}

  void Show(const kafka::TopicProgress& progress) {
    Context& io = run_.io();
    const std::chrono::duration<double> spent = io.clock.MonoNow() - since_;
    if (spent.count() < (io.err_is_terminal ? 1 : 60) || run_.global().quiet) return;
    const auto read = static_cast<double>(progress.messages_read - read_);
    since_ = io.clock.MonoNow();
    read_ = progress.messages_read;
    std::string line = fmt::format("{:.0f} messages/s, lag {}, {} committed",
                                   read / spent.count(),
                                   progress.lag,
                                   Counted(progress.rows, "row"));
    if (progress.rejected > 0) line += fmt::format(", {} rejected", progress.rejected);
    if (!io.err_is_terminal) return run_.Say(line);
    io.err << ClearLine << line << std::flush;
  }

  void Clear() {
    if (run_.io().err_is_terminal) run_.io().err << ClearLine << std::flush;
  }

 private:
  Run& run_;
  MonoTime since_;
  int64_t read_ = 0;
};

absl::Status PrintTopicIngested(Run& run,
                                const kafka::TopicOptions& options,
                                const kafka::TopicProgress& done) {
  std::string text = fmt::format("{} {} into {} in {}",
                                 options.dry_run ? "would ingest" : "ingested",
                                 Counted(done.rows, "row"),
                                 options.table.ToString(),
                                 Counted(done.transactions, "transaction"));
  if (done.tombstones > 0) text += "; " + Counted(done.tombstones, "tombstone");
  if (done.rejected > 0) {
    text += fmt::format(
        "; {} to {}", Counted(done.rejected, "bad message"), options.reject_table->ToString());
  }
  return PrintReply(run,
                    {{"table", options.table.ToString()},
                     {"topic", options.topic},
                     {"rows", done.rows},
                     {"tombstones", done.tombstones},
                     {"rejected", done.rejected},
                     {"transactions", done.transactions},
                     {"lag", done.lag},
                     {"dryRun", options.dry_run}},
                    fmt::format("{}; lag {}\n", text, done.lag));
}

// An interrupted ingest may be waiting for the brokers, the server or a lock. Ending the process
// loses nothing, because the offsets are committed with the rows.
void EndAfterInterrupt(Run& run, const std::stop_token& finished) {
  constexpr std::chrono::seconds kPatience{10};
  Context& io = run.io();
  while (!io.interrupted && !finished.stop_requested())
    io.clock.SleepFor(std::chrono::milliseconds(100), finished);
  io.clock.SleepFor(kPatience, finished);
  if (!finished.stop_requested())
    EndWithoutAbort(run,
                    "stopping without waiting longer; the next run reads what was not committed");
}

}  // namespace

absl::StatusOr<int> IngestFromKafka(Run& run, const Ingest& options) {
  SKEP_ASSIGN_OR_RETURN(kafka::TopicOptions reading, TopicOptionsOf(run, options));
  RateReport report(run);
  reading.input.warn = Warnings([&](const std::string& message) {
    report.Clear();
    run.Warn(message);
  });
  reading.on_create = [&](const client::TableSpec& spec) {
    run.Say(DescribeNewTable(spec, reading.dry_run));
  };
  bool catching = false;
  reading.on_progress = [&](const kafka::TopicProgress& progress) {
    if (!std::exchange(catching, true)) run.io().catch_interrupts(true);
    report.Show(progress);
    return !run.io().interrupted;
  };
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.streaming_session());
  const absl::StatusOr<kafka::TopicProgress> done = [&] {
    const std::jthread watcher(
        [&](const std::stop_token& finished) { EndAfterInterrupt(run, finished); });
    return kafka::IngestTopic(*session, reading);
  }();
  report.Clear();
  const absl::Status status = done.ok() ? PrintTopicIngested(run, reading, *done) : done.status();
  const bool cut_short = reading.until_end && run.io().interrupted;
  run.io().out.flush();  // after SIGTERM the next call does not return
  run.io().catch_interrupts(false);
  SKEP_RETURN_IF_ERROR(status);
  return cut_short ? kInterrupted : kDone;
}

}  // namespace skep::cli
