#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"

namespace skep::cli {
namespace {

void DefineDatabases(const CommandGroup& app) {
  app.Group("show").Add<ShowDatabases>(
      "databases",
      "Lists the databases and how many tables they have.\n\nExample:\n  skepctl show databases\n");
  app.Group("create").Add<CreateDatabase>(
      "database",
      "Creates an empty database.\n\nExample:\n  skepctl create database sales --comment 'EU "
      "shops'\n",
      [](CLI::App& command, auto& options) {
        command.add_option("database", options.database, "its name")->required();
        command.add_option("--comment", options.comment, "shown by show databases")
            ->type_name("TEXT");
      });
  app.Group("drop").Add<DropDatabase>(
      "database",
      "Drops a database that has no tables.\n\nExample:\n  skepctl drop database sales\n",
      [](CLI::App& command, auto& options) {
        command.add_option("database", options.database, "its name")->required();
      });
}

void DefinePartitions(const CommandGroup& app) {
  app.Group("show").Add<ShowPartitions>(
      "partitions",
      "Lists the partitions of a table.\n\nExample:\n  skepctl show partitions sales.orders\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
      });
  const auto define = [](CLI::App& command, auto& options) {
    command.add_option("partitions", options.resources, "DB.TABLE/PARTITION, all of one table")
        ->required();
  };
  const CommandGroup add = app.AddGroup("add", "Adds partitions.");
  add.Add<AddPartitions>("partition",
                         "Adds empty partitions.\n\nExample:\n"
                         "  skepctl add partition sales.orders/order_date=2026-10-01\n",
                         define);
  app.Group("drop").Add<DropPartitions>(
      "partition",
      "Drops partitions.\n"
      "Running readers keep their rows; then the files are cleaned.\n\nExamples:\n"
      "  skepctl drop partition sales.orders/order_date=2026-10-01\n"
      "  skepctl drop partition web.clicks/year=2024 --dry-run   (all months of it)\n",
      define);
}

void AddAlterOptions(CLI::App& command, AlterTable& options) {
  command.add_option("table", options.table, "DB.TABLE")->required();
  const auto add = [&](const std::string& name, const std::string& value, const std::string& help) {
    const auto record = [&changes = options.changes, name](const std::string& text) {
      changes.emplace_back(name, text);
    };
    command.add_option_function<std::string>(name, record, help)
        ->type_name(value)
        ->trigger_on_parse();
  };
  add("--add-columns", "COLUMNS", "'name type, …', after the others");
  add("--change-columns", "COLUMNS", "'name type, …': wider types, or new comments");
  add("--rename-column", "OLD=NEW", "keeps its values");
  add("--move-column", "NAME=AFTER", "put it after another; NAME= puts it first");
  add("--drop-column", "NAME", "its values are lost with the next compaction");
}

void DefineAlter(const CommandGroup& app) {
  const CommandGroup alter = app.AddGroup("alter", "Changes the columns of a table.");
  alter.Add<AlterTable>(
      "table",
      "Changes columns, in the order given, without rewriting a file.\n\nExample:\n"
      "  skepctl alter table sales.orders --add-columns 'note string' --change-columns "
      "'id bigint'\n",
      AddAlterOptions);
  const CommandGroup rename = app.AddGroup("rename", "Renames a table.");
  rename.Add<RenameTable>("table",
                          "Renames a table; its directory stays where it is.\n\nExample:\n"
                          "  skepctl rename table sales.orders archive.orders\n",
                          [](CLI::App& command, auto& options) {
                            command.add_option("table", options.table, "DB.TABLE")->required();
                            command.add_option("name", options.new_name, "DB.TABLE")->required();
                          });
}

void AddWarehouseOptions(CLI::App& command,
                         std::string& directory,
                         std::vector<std::string>& only) {
  command.add_option("directory", directory, "a warehouse, one DB.db directory, or one table")
      ->required();
  AddList(command, "--only", only, "patterns for DB or DB.TABLE, such as 'sales.order*'");
}

void AddSourceOptions(CLI::App& command, Import& options) {
  AddWarehouseOptions(command, options.directory, options.only);
  command
      .add_option(
          "--ddl", options.ddl, "files with Hive's SHOW CREATE TABLE, or directories of them")
      ->type_name("PATH");
  command
      .add_option(
          "--write-ids", options.write_ids_file, "a line DB.T:HIGH:MIN_OPEN:OPEN:ABORTED per table")
      ->type_name("FILE");
  command.add_option("--txns", options.txns, "as for register table")->type_name("LIST");
  CLI::Option* metastore = hive::AddConnectionFlags(
      command, options.metastore, "Take the tables from this Hive metastore, not a directory");
  command.get_option("directory")->required(false);
  for (const char* name : {"directory", "--ddl", "--write-ids", "--txns"})
    metastore->excludes(name);
}

void AddImportOptions(CLI::App& command, Import& options) {
  AddSourceOptions(command, options);
  command.add_option("--as", options.name, "for an export: its new name")
      ->type_name("DB.TABLE")
      ->excludes("--metastore");
  command.add_option("--location", options.location, "for an export; default: as for a new table")
      ->type_name("DIR")
      ->excludes("--metastore");
}

void AddAssessOptions(CLI::App& command, Assess& options) {
  AddSourceOptions(command, options);
  command.get_option("directory")->description("a warehouse, or a metastore's thrift://HOST:PORT");
  command.add_option("--html", options.html, "also write the report as a web page")
      ->type_name("FILE");
}

void DefineTransfers(const CommandGroup& app) {
  app.Add<Assess>(
      "assess",
      "Tells what Skep can take over from Hive, and what is in the way.\n"
      "It also reports on Hive's compactions and transactions, and prints the next commands.\n"
      "It needs no server, and changes nothing. The exit code is 8 if anything needs work.\n\n"
      "Examples:\n"
      "  skepctl assess thrift://hms:9083 --html report.html\n"
      "  skepctl assess /warehouse --only 'sales.*' --json\n",
      AddAssessOptions);
  app.Add<Import>("import",
                  "Registers a warehouse's tables in place, or copies an export in.\n\nExamples:\n"
                  "  skepctl import /warehouse --ddl ddl/ --dry-run\n"
                  "  skepctl import --metastore thrift://hms:9083 --only 'sales.*'\n"
                  "  skepctl import /mnt/orders.export --as sales.orders_copy\n",
                  AddImportOptions);
  app.Add<Export>("export",
                  "Copies a table into a directory, for import on another server.\nFor a file of "
                  "rows, use read with -o csv or -o parquet.\n\nExample:\n"
                  "  skepctl export sales.orders /mnt/orders.export\n",
                  [](CLI::App& command, auto& options) {
                    command.add_option("table", options.table, "DB.TABLE")->required();
                    command.add_option("directory", options.directory, "new or empty")->required();
                  });
  app.Add<UpgradeCheck>(
      "upgrade-check",
      "Lists the files with updates or deletes of Hive 2.\n"
      "It prints the command that upgrades each table, and the exit code is 8.\n\n"
      "Example:\n  skepctl upgrade-check /user/hive/warehouse\n",
      [](CLI::App& command, auto& options) {
        AddWarehouseOptions(command, options.directory, options.only);
      });
}

CLI::Option* AddRestOptions(CLI::App& command, iceberg::RestOptions& rest) {
  auto* url = command.add_option("--rest", rest.url, "Enter the table in this REST catalog")
                  ->type_name("URL");
  const auto add = [&](const char* name, std::string& value, const char* type, const char* help) {
    return command.add_option(name, value, help)->type_name(type)->needs(url);
  };
  add("--rest-warehouse", rest.warehouse, "NAME", "Which of its warehouses");
  add("--rest-ca", rest.ca_file, "FILE", "Trust this PEM file for https");
  auto* token = add("--rest-token-file", rest.token_file, "FILE", "Send this bearer token");
  auto* credential =
      add("--rest-credential-file", rest.credential_file, "FILE", "Log in with CLIENT_ID:SECRET")
          ->excludes(token);
  add("--rest-oauth-url", rest.oauth_url, "URL", "Where to log in; default: at the catalog")
      ->needs(credential);
  add("--rest-scope", rest.scope, "SCOPE", "OAuth's scope; default: catalog")->needs(credential);
  add("--rest-sigv4",
      rest.signing_name,
      "SERVICE",
      "Sign requests for glue or s3tables; default: at their usual addresses")
      ->excludes(token)
      ->excludes(credential);
  return url;
}

void AddSyncOptions(CLI::App& command, IcebergSync& options) {
  command.add_option("table", options.source, "DB.TABLE, or DB.* for all transactional tables")
      ->required();
  command.add_option("--to", options.target, "the Iceberg table, or DB.*")
      ->type_name("DB.TABLE")
      ->required();
  command.add_option("--location", options.location, "of a new one; default: with its database")
      ->type_name("DIR");
  command
      .add_option("--format",
                  options.format,
                  "parquet (default), or orc to copy the files of an unpartitioned table")
      ->type_name("FORMAT")
      ->transform(CLI::IsMember({"parquet", "orc"}, CLI::ignore_case));
  command
      .add_option("--deletes",
                  options.deletes,
                  "copy-on-write for a copy without delete files, or merge-on-read; default: as "
                  "last time, and at first the latter")
      ->type_name("MODE")
      ->transform(CLI::IsMember({"copy-on-write", "merge-on-read"}, CLI::ignore_case));
  command.add_flag("--overwrite", options.overwrite, "undo what others have changed in the copy");
  AddList(command, "--accept-loss", options.accepted_losses, "nanoseconds, unions or utf8")
      ->transform(CLI::IsMember({"nanoseconds", "unions", "utf8"}, CLI::ignore_case));
  auto* every =
      command.add_option("--every", options.every, "go on, and sync this often, as in 5m")
          ->type_name("TIME");
  command.add_option("--keep", options.keep, "how long replaced snapshots stay; default: 1d")
      ->type_name("TIME");
  command.add_flag("--verify", options.verify, "then compare counts and checksums of all rows");
  command
      .add_flag(
          "--cutover", options.cutover, "stop the writers, verify, and leave the source read-only")
      ->excludes(every);
  hive::AddConnectionFlags(
      command, options.metastore, "Enter the table in this Hive metastore, not in Skep's catalog")
      ->excludes(AddRestOptions(command, options.rest));
}

void DefineIceberg(const CommandGroup& app) {
  const CommandGroup iceberg = app.AddGroup("iceberg", "Publishes tables as Iceberg tables.");
  iceberg.Add<IcebergSync>("sync",
                           "Publishes a table's snapshot as an Iceberg table.\n"
                           "A later run publishes only what has changed.\n\nExamples:\n"
                           "  skepctl iceberg sync sales.orders --to lake.orders --dry-run\n"
                           "  skepctl iceberg sync sales.orders --to lake.orders --every 5m\n"
                           "  skepctl iceberg sync sales.orders --to lake.orders --cutover\n"
                           "  skepctl iceberg sync 'sales.*' --to 'lake.*' --cutover\n",
                           AddSyncOptions);
}

}  // namespace

void DefineCatalog(const CommandGroup& app) {
  DefineDatabases(app);
  DefinePartitions(app);
  DefineAlter(app);
  DefineTransfers(app);
  DefineIceberg(app);
}

}  // namespace skep::cli
