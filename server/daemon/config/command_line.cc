#include "server/daemon/config/command_line.h"

#include <CLI/CLI.hpp>

#include "server/daemon/config/setting_table.h"
#include "server/daemon/exit_codes.h"
#include "storage/base/endpoint.h"

namespace skep::daemon {

CommandLine ParseCommandLine(int argc, const char* const* argv) {
  CommandLine line;
  CLI::App app("Skep transaction server for Hive ACID tables", "skepd");
  app.add_option(
         "--config", line.config, "Configuration file (default /etc/skep/skepd.toml, if it exists)")
      ->take_last();
  app.add_flag("--check-config",
               line.check_config,
               "Check the configuration, report every problem and exit");
  app.add_flag("--check-store{quick}",
               line.check_store,
               "Check the store of a stopped daemon, report every problem and exit; "
               "--check-store=deep reads all of it")
      ->check(CLI::IsMember({"quick", "deep"}));
  app.add_flag("--print-config{toml}",
               line.print_config,
               "Print the effective configuration, and which layer each value came from");
  app.add_flag("--print-default-config",
               line.print_default_config,
               "Print a commented file with all defaults");
  app.add_flag("--version", line.version, "Print the version");
  std::map<std::string, std::vector<std::string>> given;
  for (const Setting& setting : SettingTable()) {
    CLI::Option* option = app.add_option(
        setting.FlagName(), given[setting.key], setting.doc + " [" + setting.fallback + "]");
    option->group("Settings (also " +
                  std::string("SKEP_SECTION_KEY in the environment, [section] key in the file)"));
    option->expected(1, 1000)->allow_extra_args(false);
  }
  CLI::App* worker =
      app.add_subcommand("worker", "Run compactions for another skepd or a Hive metastore");
  worker->fallthrough();
  worker->footer(
      "The warehouse must be mounted at the same path as on the server. Of the settings (skepd "
      "--help),\n"
      "--compactor.workers, --compactor.threads, --compactor.pool, --compactor.resume-size and\n"
      "--log.* apply. With --metastore, so do --compactor.hours and --compactor.budget.\n"
      "Credentials for --server: SKEP_TLS_CA, SKEP_TLS_CERT, SKEP_TLS_KEY and SKEP_TOKEN_FILE.");
  MetastoreOptions metastore;
  CLI::Option* metastore_uris = AddMetastoreFlags(*worker, metastore);
  worker
      ->add_option("--server",
                   line.worker_server,
                   "unix:/absolute/path or HOST:PORT, or several with commas")
      ->excludes(metastore_uris)
      ->check([](const std::string& endpoints) -> std::string {
        for (const std::string& endpoint : SplitEndpoints(endpoints)) {
          const std::string rule = CheckEndpoint(endpoint);
          if (!rule.empty()) return "'" + endpoint + "' is not valid: " + rule;
        }
        return {};
      });
  worker->add_option("--name",
                     line.worker_name,
                     "Unique name (default HOST.PID). Restarted under the same name, a worker "
                     "releases its old claim without waiting for the lease");
  worker->add_option("--pool", given["compactor.pool"], "Short for --compactor.pool");
  RestoreOptions restore;
  CLI::App* restoring = app.add_subcommand(
      "restore",
      "Rebuild the store of a stopped skepd from a backup, the archived log and the warehouse");
  restoring->fallthrough();
  CLI::Option* backup =
      restoring->add_option("backup", restore.backup, "A file or URI that `skepctl backup` wrote");
  bool current = false;
  restoring
      ->add_flag("--current", current, "Use what PostgreSQL holds now, after it has lost commits")
      ->excludes(backup);
  restoring
      ->add_option("--aborted", restore.aborted, "Writes that did not commit; also DB.TABLE or all")
      ->type_name("DB.TABLE=5,7-9")
      ->allow_extra_args(false);
  restoring
      ->add_option("--committed", restore.committed, "Writes that committed; also DB.TABLE or all")
      ->type_name("DB.TABLE=5,7-9")
      ->allow_extra_args(false);
  restoring->add_option("--moved", restore.moved, "Where a table was moved after the known state")
      ->type_name("DB.TABLE=DIRECTORY")
      ->allow_extra_args(false);
  restoring->add_flag("--dry-run", restore.dry_run, "Print the report and change nothing");
  app.add_subcommand("move-store",
                     "Move the store between store.path and store.url while no skepd runs")
      ->fallthrough()
      ->add_option("--to", line.move_store, "Where the store goes")
      ->required()
      ->check(CLI::IsMember({"postgresql", "sqlite"}));
  app.add_subcommand("local",
                     "Print the endpoint of a local warehouse, and keep its daemon running until "
                     "the standard input ends")
      ->add_option("directory", line.local_directory, "It is created if necessary")
      ->required();
  app.add_option("--users-lock", line.users_lock)->group("");
  app.add_flag("--read-only", line.read_only)->group("");
  try {  // CLI11 throws: it stops here
    app.parse(argc, argv);
    if (*worker && !*metastore_uris && line.worker_server.empty()) {
      throw CLI::RequiredError("--server or --metastore");
    }
    for (const char* flag : {"--compactor.hours", "--compactor.budget"}) {
      if (!line.worker_server.empty() && app.count(flag) > 0)
        throw CLI::ValidationError(flag, "set it on the server, which applies it to its workers");
    }
    if (*restoring && restore.backup.empty() && !current) throw CLI::RequiredError("backup");
  } catch (const CLI::CallForHelp&) {
    line.message = app.help();
    return line;
  } catch (const CLI::ParseError& error) {
    line.message = std::string("skepd: ") + error.what() + "\nRun skepd --help for usage.\n";
    line.exit_code = kExitUsage;
    return line;
  }
  if (*metastore_uris) line.metastore = std::move(metastore);
  if (*restoring) line.restore = std::move(restore);
  for (auto& [key, values] : given) {
    if (!values.empty()) line.settings.emplace(key, std::move(values));
  }
  return line;
}

}  // namespace skep::daemon
