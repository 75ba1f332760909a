// `assess`, `import`, `export` and `upgrade-check`.

#include "skep/warehouse.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string>

#include <fmt/format.h>

#include "client/cli/arguments/text_file.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/assess/page.h"
#include "client/cli/assess/report.h"
#include "client/cli/assess/summary.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/progress_line.h"
#include "client/metastore/import_metastore.h"
#include "storage/base/charset.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

absl::Status ReadDdlFiles(Run& run, const std::string& path, client::ImportOptions* import) {
  const auto entries = run.io().fs.List(run.AbsolutePath(path));
  if (!entries.ok()) {
    SKEP_ASSIGN_OR_RETURN(import->ddl[path], ReadTextFile(path));
    return absl::OkStatus();
  }
  const size_t before = import->ddl.size();
  for (const fs::DirEntry& entry : *entries) {
    if (entry.name.starts_with('.')) continue;
    SKEP_RETURN_IF_ERROR(ReadDdlFiles(run, fs::JoinPath(path, entry.name), import));
  }
  return import->ddl.size() > before ? absl::OkStatus()
                                     : UsageError(Printable(path) + " has no DDL files");
}

absl::StatusOr<client::ImportOptions> ImportOptionsOf(Run& run, const Import& options) {
  client::ImportOptions import{.directory = run.AbsolutePath(options.directory),
                               .dry_run = run.global().dry_run,
                               .txns = options.txns,
                               .only = options.only,
                               .location = run.AbsolutePath(options.location)};
  if (!options.name.empty()) {
    SKEP_ASSIGN_OR_RETURN(import.name, ParseTableArgument(options.name));
  }
  for (const std::string& path : options.ddl)
    SKEP_RETURN_IF_ERROR(ReadDdlFiles(run, path, &import));
  if (options.write_ids_file.empty()) return import;
  SKEP_ASSIGN_OR_RETURN(std::string text,
                        ReadTextFile(options.write_ids_file, "lists of write ids"));
  text = DecodeSavedText(text);
  std::ranges::replace(text, '\r', '\n');
  for (const std::string_view line : SplitText(text, '\n')) {
    const std::string_view list = TrimBlanks(line);
    if (!list.empty() && !list.starts_with('#')) import.write_ids.emplace_back(list);
  }
  return import;
}

// A dry run may find several.
std::vector<std::string> ReasonsOf(const client::ImportedTable& entry) {
  return Transformed(SplitText(entry.reason, '\n'), Printable);
}

std::string ImportedText(const client::ImportedTable& entry, const std::string& verb) {
  std::string text = verb + " " + Printable(entry.name.empty() ? entry.location : entry.name);
  if (!entry.reason.empty()) return text + ": " + JoinText(ReasonsOf(entry), "\n  ") + "\n";
  const client::TableDescription& table = entry.found.table;
  if (table.kind == "VIEW") {
    text += " (view)";
  } else if (!table.kind.empty()) {
    const std::string kind = table.kind == "FULL_ACID"     ? "full acid"
                             : table.kind == "INSERT_ONLY" ? "insert-only"
                                                           : "external";
    const bool partitioned = !table.partition_columns.empty();
    text += fmt::format(" ({}, {}{})",
                        kind,
                        table.format,
                        partitioned ? ", " + Counted(entry.found.partitions, "partition") : "");
  }
  text += (entry.location.empty() ? "" : " at " + Printable(entry.location)) + "\n";
  for (const std::string& note : entry.found.notes) text += "  note: " + Printable(note) + "\n";
  return text;
}

absl::StatusOr<client::Assessment> AssessSource(Run& run, const Assess& options) {
  ProgressLine progress(run);
  const client::SurveyContext context{
      run.io().fs, run.io().clock, [&](const std::string& text) { progress.Show(text); }};
  if (!options.metastore.uris.empty())
    return client::AssessMetastore(context, options.metastore, options.only);
  SKEP_ASSIGN_OR_RETURN(const client::ImportOptions import, ImportOptionsOf(run, options));
  SKEP_ASSIGN_OR_RETURN(auto tables, client::SurveyWarehouse(context, import));
  return client::Assessment{std::move(tables), {import.directory}};
}

// An export is a directory, which nobody expects of a name like orders.csv.
absl::Status CheckIsNoFileName(const TableName& table, const std::string& target) {
  const size_t dot = target.rfind('.');
  const std::string ending = dot == std::string::npos ? "" : AsciiLower(target.substr(dot + 1));
  const auto is_one_of = [&](std::string_view endings) {
    return std::ranges::count(SplitText(endings, ' '), ending) > 0;
  };
  const bool is_output = is_one_of("csv tsv jsonl parquet");
  if (!is_output && !is_one_of("json ndjson txt orc avro xls xlsx sql gz zip"))
    return absl::OkStatus();
  const std::string form = is_output ? ending : ending.ends_with("json") ? "jsonl" : "csv";
  return UsageError(fmt::format(
      "export writes a directory for `skepctl import`, not a file. For a file of rows, run "
      "`skepctl read {} -o {} > {}`. For a directory of this name, end it with a slash",
      ShellWord(table.ToString()),
      form,
      ShellWord(is_output ? target : target.substr(0, dot + 1) + form)));
}

absl::Status WritePage(const std::string& path, const std::string& text) {
  std::ofstream file(path);
  if (file << text << std::flush) return absl::OkStatus();
  return MakeError(ErrorReason::kStorageUnwritable,
                   Printable(path) + " cannot be written; give --html another local file",
                   {{"path", path}});
}

absl::StatusOr<Assess> CompleteOptions(Run& run, Assess options) {
  if (options.directory.starts_with("thrift://")) {
    if (!options.ddl.empty() || !options.write_ids_file.empty() || !options.txns.empty())
      return UsageError("--ddl, --write-ids and --txns are for a directory; leave them out");
    options.metastore.uris = std::exchange(options.directory, "");
  }
  if (options.directory.empty() && options.metastore.uris.empty())
    return UsageError("give a metastore, as in thrift://HOST:9083, or a warehouse's directory");
  options.directory = run.AbsolutePath(options.directory);
  options.html = run.AbsolutePath(options.html);
  if (!options.html.empty() && !run.io().fs.Stat(fs::ParentPath(options.html)).ok())
    return UsageError("the directory of " + Printable(options.html) + " does not exist; create it");
  return options;
}

// Readers would take the page for a file of the table.
absl::Status CheckIsInNoTable(fs::FileSystem& fs,
                              const Assess& options,
                              const client::Assessment& assessment) {
  const std::string& page = options.html;
  const Place place = fs::Locate(fs, page);
  for (const client::TableSurvey& table : assessment.tables) {
    if (table.location.empty() || fs::IsUri(table.location) ||
        !fs::Locate(fs, table.location).Holds(place))
      continue;
    return UsageError(Printable(page) + " is in the directory of " +
                      Printable(table.name.ToString()) + "; give --html a file elsewhere");
  }
  if (options.only.empty()) return absl::OkStatus();
  const Place directory = fs::Locate(fs, fs::ParentPath(page));
  for (const std::string& root : assessment.roots) {
    const absl::StatusOr<std::string> path = fs::NormalizeLocation(root);
    if (!path.ok() || fs::IsUri(*path)) continue;
    const Place top = fs::Locate(fs, *path);
    if (!top.Holds(directory) || directory.Holds(top)) continue;
    return UsageError(Printable(page) +
                      " may be in a table that --only leaves out; give --html a file elsewhere");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Assess& given) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const Assess options, CompleteOptions(run, given));
  SKEP_ASSIGN_OR_RETURN(const client::Assessment assessment, AssessSource(run, options));
  if (assessment.tables.empty())
    return absl::NotFoundError(options.only.empty() ? "found no table" : "no table matches --only");
  if (!options.html.empty())
    SKEP_RETURN_IF_ERROR(CheckIsInNoTable(run.io().fs, options, assessment));
  const Json report = MakeReport(assessment, options, run.io().clock.Now());
  const Output output = run.global().OutputOr(Output::kTable);
  const std::string summary = SummaryOf(report, /*all_obstacles=*/output == Output::kWide);
  SKEP_RETURN_IF_ERROR(PrintReply(run, report, summary));
  if (output != Output::kTable && output != Output::kWide && !run.global().quiet)
    run.io().err << summary;
  for (const std::string& what : assessment.unchecked) run.Warn("not checked: " + what);
  if (!options.html.empty()) {
    SKEP_RETURN_IF_ERROR(WritePage(options.html, PageOf(report)));
  } else if (output == Output::kTable) {
    run.Say("For each table's obstacles, add --html FILE, --json or -o wide.");
  }
  return report["needsWork"] == true ? kProblemsFound : kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Import& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  const bool from_metastore = !options.metastore.uris.empty();
  if (!from_metastore && options.directory.empty()) {
    return UsageError("give a directory or --metastore");
  }
  SKEP_ASSIGN_OR_RETURN(const client::ImportOptions import, ImportOptionsOf(run, options));
  if (std::error_code ignored;
      !from_metastore && std::filesystem::is_regular_file(import.directory, ignored)) {
    return absl::NotFoundError(
        fmt::format("{} is a file, but import takes the directory of a warehouse or an export. To "
                    "load its rows, run `skepctl ingest DB.TABLE {} --create`",
                    Printable(import.directory),
                    ShellWord(options.directory)));
  }
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(
      const auto entries,
      from_metastore
          ? client::ImportMetastore(*session, options.metastore, import.only, import.dry_run)
          : session->Import(import));
  // By ImportedTable::Outcome.
  constexpr std::array<const char*, 4> kOutcomes = {"imported", "present", "skipped", "failed"};
  std::array<int, 4> counts{};
  Json reply = {{"dryRun", import.dry_run}};
  std::string text;
  for (const client::ImportedTable& entry : entries) {
    const auto outcome = static_cast<size_t>(entry.outcome);
    ++counts[outcome];
    text +=
        ImportedText(entry, import.dry_run && outcome == 0 ? "would import" : kOutcomes[outcome]);
    reply["tables"].push_back({{"table", Printable(entry.name)},
                               {"location", Printable(entry.location)},
                               {"outcome", kOutcomes[outcome]},
                               {"reason", JoinText(ReasonsOf(entry), "\n")},
                               {"kind", entry.found.table.kind},
                               {"partitions", entry.found.partitions},
                               {"notes", entry.found.notes}});
  }
  text += fmt::format("{} {}, {} already present, {} skipped, {} failed\n",
                      counts[0],
                      import.dry_run ? "to import" : "imported",
                      counts[1],
                      counts[2],
                      counts[3]);
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, text));
  return counts[3] == 0 ? kDone : kProblemsFound;
}

absl::StatusOr<int> RunCommand(Run& run, const Export& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const TableName name, ParseTableArgument(options.table));
  if (options.directory.empty()) return UsageError("the directory is empty; name one");
  SKEP_RETURN_IF_ERROR(CheckIsNoFileName(name, options.directory));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  const std::string directory = run.AbsolutePath(options.directory);
  SKEP_ASSIGN_OR_RETURN(const client::ExportSummary summary, session->ExportTable(name, directory));
  const Json reply = {{"table", name.ToString()},
                      {"directory", directory},
                      {"files", summary.files},
                      {"bytes", summary.bytes}};
  SKEP_RETURN_IF_ERROR(PrintReply(run,
                                  reply,
                                  fmt::format("exported {} to {}: {}, {}\n",
                                              name.ToString(),
                                              Printable(directory),
                                              Counted(summary.files, "file"),
                                              FormatBytes(summary.bytes))));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const UpgradeCheck& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const client::UpgradeReport report,
                        client::CheckUpgrade(run.AbsolutePath(options.directory), options.only));
  Json reply = {{"tables", report.tables},
                {"partitions", report.partitions},
                {"findings", Json::array()},
                {"unchecked", Json::array()}};
  std::string script;
  for (auto next = report.findings.begin(); next != report.findings.end();) {
    const client::UpgradeFinding& finding = *next++;
    Json files = Json::array();
    for (const std::string& file : finding.files) {
      files.push_back(Printable(file));
      script += "# " + Printable(file) + "\n";
    }
    if (next == report.findings.end() || next->statement != finding.statement)
      script += Printable(finding.statement) + "\n";
    reply["findings"].push_back({{"directory", Printable(finding.directory)},
                                 {"statement", Printable(finding.statement)},
                                 {"files", files}});
  }
  for (const std::string& message : report.unchecked) {
    run.Warn("not checked: " + message);
    reply["unchecked"].push_back(Printable(message));
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, script));
  run.Say(fmt::format("checked {}: {} to upgrade{}",
                      Counted(report.tables, "table"),
                      Counted(std::ssize(report.findings), "partition"),
                      report.findings.empty()
                          ? ""
                          : "; import the tables and then run these commands, or write upgraded "
                            "copies with `skepctl compact-dir`. Do not compact them in Hive 2, "
                            "which loses the rows of _copy_N files and changes some timestamps "
                            "before 1970"));
  if (!report.unchecked.empty()) return kFailed;
  return report.findings.empty() ? kDone : kProblemsFound;
}

}  // namespace skep::cli
