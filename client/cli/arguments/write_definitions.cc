#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"

namespace skep::cli {
namespace {

void AddInputOptions(CLI::App& command, Ingest& options) {
  command.add_option("--format", options.format, "csv, tsv, jsonl, parquet, orc or avro")
      ->type_name("FORMAT")
      ->transform(CLI::IsMember({"csv", "tsv", "json", "jsonl", "parquet", "orc", "avro"},
                                CLI::ignore_case));
  command
      .add_option("--delimiter", options.delimiter, "default: detected among , ; | tab and Ctrl-A")
      ->type_name("CHAR");
  command.add_flag("--no-header", options.no_header, "take the fields in the table's order");
  command.add_flag("--no-quoting", options.no_quoting, "double quotes are ordinary text");
  command.add_option("--escapes", options.escapes, "of backslashes: none, quoted or all")
      ->type_name("WHERE")
      ->transform(CLI::IsMember({"none", "quoted", "all"}, CLI::ignore_case));
  command
      .add_option("--binary", options.binary, "text, hex, base64 or escaped, for binary columns")
      ->type_name("ENCODING")
      ->transform(CLI::IsMember({"text", "hex", "base64", "escaped"}, CLI::ignore_case));
  command
      .add_option_function<std::string>(
          "--null",
          [&options](const std::string& text) { options.null_text = text; },
          "the only text that means NULL; empty strings are then kept")
      ->type_name("TEXT");
  command.add_option("--encoding", options.encoding, "such as windows-1252; default: UTF-8")
      ->type_name("NAME");
  command.add_option("--date-order", options.date_order, "dmy or mdy, for dates like 01/02/2024")
      ->type_name("ORDER")
      ->transform(CLI::IsMember({"dmy", "mdy"}, CLI::ignore_case));
  command.add_option("--decimal", options.decimal, "point or comma, for numbers like 1,234")
      ->type_name("MARK")
      ->transform(CLI::IsMember({"point", "comma"}, CLI::ignore_case));
  command.add_flag(
      "--ignore-extra-columns", options.ignore_extra_columns, "drop columns that the table lacks");
}

void AddRowOptions(CLI::App& command, Ingest& options) {
  command
      .add_option("--skip-lines", options.skip_lines, "skip each file's first lines, as a preamble")
      ->type_name("N")
      ->check(CLI::Range(0, 1000));
  command.add_option("--header-rows", options.header_rows, "1, or more to skip units below it")
      ->type_name("N")
      ->check(CLI::Range(1, 20))
      ->excludes("--no-header");
  command
      .add_option("--skip-footer", options.skip_footer, "skip each file's last lines, as totals")
      ->type_name("N")
      ->check(CLI::Range(0, 1000));
  command.add_flag("--keep-all-rows",
                   options.keep_all_rows,
                   "what looks like totals, units or a header is data");
  command.add_flag("--keep-blank-rows", options.keep_blank_rows, "they are rows of NULLs");
  command.add_flag("--skip-blank-rows", options.skip_blank_rows, "they are not data")
      ->excludes("--keep-blank-rows");
}

std::string CheckSourceName(const std::string& name) {
  const bool valid = !name.empty() && name.size() <= 100 &&
                     std::ranges::all_of(name, [](char c) { return c > ' ' && c != '='; });
  return valid ? "" : "it needs 1 to 100 ASCII characters without spaces or =";
}

void AddMergeOptions(CLI::App& command, Ingest& options) {
  auto* merge = AddList(command,
                        "--merge-on",
                        options.merge_on,
                        "MERGE by these key columns instead of appending")
                    ->excludes("--overwrite", "--batch-size");
  command.add_option("--when-matched", options.when_matched, "default: update")
      ->type_name("ACTION")
      ->transform(CLI::IsMember({"update", "delete", "ignore"}, CLI::ignore_case))
      ->needs(merge);
  command
      .add_option("--when-not-matched",
                  options.when_not_matched,
                  "default: insert, or ignore when deleting")
      ->type_name("ACTION")
      ->transform(CLI::IsMember({"insert", "ignore"}, CLI::ignore_case))
      ->needs(merge);
  command
      .add_option("--memory-limit",
                  options.memory_limit,
                  "further rows of a merge wait in TMPDIR; default: 256MiB")
      ->type_name("SIZE")
      ->needs(merge);
}

void AddKafkaOptions(CLI::App& command, KafkaInput& options) {
  auto* const kafka =
      command.add_option("--kafka", options.brokers, "read a topic from these brokers")
          ->type_name("HOST:PORT,..")
          ->check(CheckNotEmpty)
          ->group("Kafka")
          ->excludes("files", "--overwrite", "--batch-size", "--encoding")
          ->excludes("--escapes", "--keep-blank-rows", "--no-path-partitions")
          ->excludes("--skip-blank-rows", "--keep-all-rows", "--header-rows", "--skip-footer")
          ->excludes("--skip-lines", "--when-matched", "--when-not-matched");
  const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
    return command.add_option(name, value, help)->type_name(type)->needs(kafka)->group("Kafka");
  };
  const auto add_flag = [&](const char* name, bool& value, const char* help) {
    return command.add_flag(name, value, help)->needs(kafka)->group("Kafka");
  };
  const auto add_list = [&](const char* name, auto& values, const char* type, const char* help) {
    AddList(command, name, values, help)->type_name(type)->needs(kafka)->group("Kafka");
  };
  kafka->needs(add("--topic", options.topic, "NAME", "the topic, and the default of --source")
                   ->check(CheckNotEmpty));
  add("--kafka-config", options.config_file, "FILE", "settings of librdkafka, as for TLS and SASL");
  add("--schema-registry", options.registry, "URL", "for Avro, which it makes the default format");
  add("--key-format", options.key_format, "FORMAT", "text, bytes, json, avro, integer or none")
      ->transform(
          CLI::IsMember({"text", "bytes", "json", "avro", "integer", "none"}, CLI::ignore_case));
  add("--key-column", options.key_column, "COLUMN", "gets the message's key");
  add("--partition-column", options.partition_column, "COLUMN", "gets its partition in the topic");
  add("--offset-column", options.offset_column, "COLUMN", "gets its offset");
  add("--time-column", options.time_column, "COLUMN", "gets its time, in UTC");
  add_list("--encoded-as",
           options.encoded_as,
           "COLUMN=HOW",
           "where no schema says it, as in day=days,seen=micros,price=scale2");
  add_flag("--add-columns", options.add_columns, "add the new fields of a message's schema")
      ->excludes("--ignore-extra-columns");
  add("--unavailable-value",
      options.unavailable_value,
      "TEXT",
      "Debezium's unavailable.value.placeholder, if it is set")
      ->check(CheckNotEmpty);
  add("--reject-table",
      options.reject_table,
      "DB.TABLE",
      "gets bad messages; default: they stop it");
  add("--start", options.start, "WHERE", "earliest (default) or latest, for a new source")
      ->transform(CLI::IsMember({"earliest", "latest"}, CLI::ignore_case));
  add_list(
      "--skip-to", options.skip_to, "PARTITION:OFFSET", "give up the messages before this one");
  add_list(
      "--rewind", options.rewind, "PARTITION:FROM:TO", "go back in a partition that was cut back");
  add_flag("--ignore-expired-tombstones",
           options.ignore_expired_tombstones,
           "only warn if a merge may have missed deletes");
  add_flag("--ignore-tombstones", options.ignore_tombstones, "skip messages without a value");
  add_flag("--whole-documents",
           options.whole_documents,
           "a field that a document with _id lacks becomes NULL");
  add_flag("--until-end", options.until_end, "stop at the end that the topic has now");
}

void AddIngestOptions(CLI::App& command, Ingest& options) {
  command.add_option("resource", options.resource, "DB.TABLE or DB.TABLE/PARTITION")->required();
  command.add_option("files", options.files, "default, or -: standard input");
  auto* create = command.add_flag(
      "--create", options.create, "if the table does not exist, infer its columns and create it");
  AddList(command, "--partitioned-by", options.partitioned_by, "with --create: input columns")
      ->needs(create);
  command
      .add_option(
          "--stored-as", options.stored_as, "with --create: orc, parquet, avro, text, jsonl")
      ->type_name("FORMAT")
      ->capture_default_str()
      ->needs(create);
  command.add_flag("--no-path-partitions",
                   options.no_path_partitions,
                   "ignore directories KEY=VALUE in the paths that you give");
  auto* overwrite = command.add_flag(
      "--overwrite", options.overwrite, "replace the table, or the partitions that get rows");
  AddList(command,
          "--commit-every",
          options.commit_every,
          "rows (10000), time (5s) or both (10000,5s); default: at the end, or 10s from Kafka")
      ->type_name("WHEN")
      ->excludes(overwrite);
  command
      .add_option("--source",
                  options.source,
                  "commit the position under this name, and resume from it when run again")
      ->type_name("NAME")
      ->check(CheckSourceName)
      ->excludes(overwrite);
  command
      .add_option("--batch-size",
                  options.batch_size,
                  "transactions that share one delta; default: as many as fit into 20 seconds")
      ->type_name("N")
      ->check(CLI::Range(1, 1000).description(""))
      ->needs("--commit-every");
  AddMergeOptions(command, options);
  AddInputOptions(command, options);
  AddRowOptions(command, options);
  AddKafkaOptions(command, options.kafka);
}

void AddSqlOptions(CLI::App& command, Sql& options) {
  auto* statements =
      command.add_option("statements", options.statements, "separated by semicolons");
  command.add_option("-f,--file", options.files, "a script; - is standard input")
      ->type_name("FILE")
      ->allow_extra_args(false)
      ->excludes(statements);
  command.add_option("-d,--database", options.database, "for table names without one")
      ->type_name("DB");
  command.add_flag(
      "--continue-on-error", options.continue_on_error, "run the statements after one that fails");
  for (CLI::Option* option :
       {command.add_option("--hivevar", options.variables, "the value of ${hivevar:NAME}"),
        command.add_option("--hiveconf", options.settings, "a setting, or ${hiveconf:NAME}")}) {
    option->type_name("NAME=VALUE")->allow_extra_args(false)->check([](const std::string& text) {
      return text.find('=') == std::string::npos ? "expected NAME=VALUE" : "";
    });
  }
  command.add_flag("--echo", options.echo, "print each statement before it runs");
  command.add_flag("--timing", options.timing, "print how long each statement took");
}

}  // namespace

void DefineWrites(const CommandGroup& app) {
  app.Add<Sql>("sql",
               "Runs Hive's SQL from arguments, files, a pipe or a prompt.\n\nExamples:\n"
               "  skepctl sql\n"
               "  skepctl sql \"UPDATE sales.orders SET status = 'paid' WHERE id = 1\"\n"
               "  skepctl sql -f report.sql -o csv > report.csv\n",
               AddSqlOptions);
  app.Add<Ingest>("ingest",
                  "Adds rows from files, standard input or Kafka.\n"
                  "It reads CSV, TSV, JSON lines, Parquet, ORC and Avro.\n\nExamples:\n"
                  "  skepctl ingest sales.orders orders.csv --create --partitioned-by order_date\n"
                  "  skepctl ingest sales.orders *.parquet --overwrite\n"
                  "  skepctl ingest sales.orders changes.csv --merge-on order_id\n"
                  "  tail -n +1 -f clicks.jsonl | skepctl ingest web.clicks --commit-every 5s "
                  "--source clicks\n"
                  "  skepctl ingest web.clicks --kafka broker:9092 --topic clicks\n",
                  AddIngestOptions);
  app.Add<Load>(
      "load",
      "Copies files that are in the table's format into it (LOAD DATA).\n\nExample:\n"
      "  skepctl load sales.orders/order_date=2026-10-01 part-0.orc part-1.orc\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
        command.add_option("files", options.files, "they are not changed")->required();
        command.add_flag("--overwrite", options.overwrite, "replace the table or the partition");
      });
  const CommandGroup truncate =
      app.AddGroup("truncate", "Removes all rows of a table or partition.");
  truncate.Add<TruncateTable>(
      "table",
      "Removes all rows of a table or partition.\n"
      "Running readers keep theirs.\n\nExample:\n"
      "  skepctl truncate table sales.orders/order_date=2026-10-01 --yes\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
      });
}

}  // namespace skep::cli
