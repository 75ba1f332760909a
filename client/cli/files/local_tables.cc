// `check` and `compact-dir`: commands on a table directory that need no server.

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "client/cli/arguments/text_file.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/compaction_text.h"
#include "client/cli/files/file_auditor.h"
#include "client/cli/files/suspect_files.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output_directory.h"
#include "client/session/table_wire.h"
#include "client/table/local/check_table.h"
#include "client/table/local/compact_copy.h"
#include "proto/wire/compaction_wire.h"
#include "storage/acid/names.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

absl::StatusOr<client::LocalTable> OpenTableDirectory(Run& run, const TableDirectory& arguments) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  client::LocalTableOptions options{.directory = run.AbsolutePath(arguments.directory),
                                    .write_ids = arguments.write_ids,
                                    .txns = arguments.txns};
  if (!arguments.ddl_file.empty()) {
    SKEP_ASSIGN_OR_RETURN(options.ddl, ReadTextFile(arguments.ddl_file));
  }
  absl::StatusOr<client::LocalTable> local = client::OpenLocalTable(run.io().fs, options);
  const std::string first = arguments.directory.substr(0, arguments.directory.find('/'));
  if (!absl::IsNotFound(local.status()) || first.starts_with('.') ||
      first.find('.') == std::string::npos)
    return local;
  return absl::NotFoundError(MessageOf(local.status()) +
                             "; this command takes a directory, and `skepctl describe " +
                             ShellWord(first) + "` shows that of a table");
}

// The table and partition in `directory`, if a server is running here and has one there.
std::optional<std::pair<v1::Table, std::string>> FindRegistered(Run& run,
                                                                const std::string& directory) {
  fs::FileSystem& file_system = run.io().fs;
  if (run.LacksLocalServer()) return std::nullopt;
  const auto answer = run.List(v1::ListTablesRequest());
  if (!answer.ok()) {
    run.Say("note: missing files cannot be detected without the server: " +
            MessageOf(answer.status()));
    return std::nullopt;
  }
  const std::string path = file_system.Canonical(directory).value_or(directory);
  for (const v1::Table& table : answer->tables()) {
    if (table.location().empty()) continue;
    // Also for a URI: s3a:// and s3:// name the same directory.
    const std::string location = file_system.Canonical(table.location()).value_or(table.location());
    if (!fs::IsInside(location, path)) continue;
    return std::pair(table, path.substr(std::min(path.size(), location.size() + 1)));
  }
  return std::nullopt;
}

absl::Status CheckCopyDestination(Run& run, const std::string& source, const std::string& output) {
  fs::FileSystem& file_system = run.io().fs;
  std::string place = fs::ResolvedPlace(file_system, output);
  // The copy itself refuses a place inside its source.
  if (fs::IsInside(fs::ResolvedPlace(file_system, source), place)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const bool checked, TryToCheckOutsideTables(run, output));
  while (!checked && fs::ParentPath(place) != place && !acid::IsHiddenName(fs::BaseName(place))) {
    place = fs::ParentPath(place);
    const auto entries = file_system.List(place).value_or(std::vector<fs::DirEntry>());
    if (std::ranges::none_of(entries, acid::IsAcidDirName, &fs::DirEntry::name)) continue;
    run.Warn(Printable(place) +
             " looks like a table, which cannot be read with the copy inside it");
    break;
  }
  return absl::OkStatus();
}

// The files of an insert-only table do not say how to read them.
absl::Status TakeDefinition(const v1::Table& registered, client::LocalTable& local) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, client::TableInfoFromProto(registered));
  if (local.columns || table.kind != TableKind::kInsertOnly) return absl::OkStatus();
  local.columns = table.schema.columns;
  local.properties = table.properties;
  local.kind = table.kind;
  local.format = table.format;
  return absl::OkStatus();
}

void CheckAgainstServer(Run& run,
                        const std::string& directory,
                        const std::pair<v1::Table, std::string>& registered,
                        client::CheckReport& report) {
  const auto& [table, partition] = registered;
  const auto suspects = FindSuspectFiles(run, table, partition);
  const TableName name{table.name().database(), table.name().table()};
  const auto reply = suspects.ok()
                         ? FileAuditor(run).Check(name, partition, *suspects, /*as_reader=*/true)
                         : suspects.status();
  if (ReasonOf(reply.status()) == ErrorReason::kTableAheadOfStore) {
    report.problems.push_back({MetadataOf(reply.status())["path"], MessageOf(reply.status())});
    return;
  }
  if (!reply.ok()) {
    report.warnings.push_back(
        {directory, "the server cannot verify the files: " + MessageOf(reply.status())});
    return;
  }
  for (const v1::FileProblem& problem : reply->problems()) {
    if (problem.kind() == v1::FileProblem::KIND_CHANGED ||
        problem.kind() == v1::FileProblem::KIND_UNREADABLE) {
      // The server knows the remedy.
      std::erase_if(report.problems, [&](const auto& own) { return own.path == problem.path(); });
    }
    report.problems.push_back({problem.path(), problem.message()});
  }
}

Json FindingsJson(const std::vector<client::CheckFinding>& findings) {
  Json list = Json::array();
  for (const auto& [path, message] : findings) {
    list.push_back({{"path", Printable(path)}, {"message", Printable(message)}});
  }
  return list;
}

std::string CopiedClause(const CompactionBytes& bytes) {
  v1::CompactionBytes proto;
  wire::ToProto(bytes, &proto);
  return BytesClause(proto);
}

// 64-bit numbers are strings, as in the server's replies.
Json CompactionBytesJson(const CompactionBytes& bytes) {
  return {{"total", std::to_string(bytes.total)},
          {"copied", std::to_string(bytes.copied)},
          {"rewritten", std::to_string(bytes.rewritten)}};
}

absl::Status PrintCompactedCopy(Run& run,
                                const std::vector<client::CompactedPartition>& partitions,
                                Json reply) {
  const bool dry_run = run.global().dry_run;
  std::string text;
  CompactionBytes sum;
  int64_t rows = 0;
  reply["partitions"] = Json::array();
  for (const client::CompactedPartition& one : partitions) {
    const Json bytes = CompactionBytesJson(one.bytes);
    Json inputs = Json::array();
    for (const std::string& input : one.inputs) inputs.push_back(Printable(input));
    reply["partitions"].push_back(
        {{"partition", one.partition}, {"inputs", inputs}, {"base", one.base}, {"bytes", bytes}});
    if (!one.partition.empty()) text += Printable(one.partition) + ": ";
    text += one.base.empty() ? "no data\n"
                             : fmt::format("{} from {}{}\n",
                                           one.base,
                                           Counted(std::ssize(one.inputs), "input"),
                                           CopiedClause(one.bytes));
    sum = {sum.total + one.bytes.total,
           sum.copied + one.bytes.copied,
           sum.rewritten + one.bytes.rewritten};
    rows += one.rows;
  }
  reply["bytes"] = CompactionBytesJson(sum);
  if (!dry_run) reply["rows"] = std::to_string(rows);
  text += dry_run ? "would write " : "wrote " + Counted(rows, "row") + " to ";
  text += reply["output"].get<std::string>() + CopiedClause(sum) + "\n";
  return PrintReply(run, reply, text);
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const CheckDirectory& options) {
  absl::StatusOr<client::LocalTable> local = OpenTableDirectory(run, options);
  const bool is_malformed = ReasonOf(local.status()) == ErrorReason::kMalformedDirectory;
  if (!is_malformed) SKEP_RETURN_IF_ERROR(local.status());
  const std::string directory = run.AbsolutePath(options.directory);
  const auto registered = FindRegistered(run, directory);
  client::CheckReport report;
  if (is_malformed) {
    report.problems.push_back({MetadataOf(local.status())["path"], MessageOf(local.status())});
  } else {
    if (registered) SKEP_RETURN_IF_ERROR(TakeDefinition(registered->first, *local));
    report = client::CheckTable(run.io().fs, *local);
  }
  if (registered) CheckAgainstServer(run, directory, *registered, report);
  std::string text;
  for (const auto& problem : report.problems)
    text += "problem: " + Printable(problem.message) + "\n";
  for (const auto& warning : report.warnings)
    text += "warning: " + Printable(warning.message) + "\n";
  text += fmt::format("checked {} with {}: {}\n",
                      Counted(report.files, "file"),
                      Counted(report.rows, "row"),
                      Counted(std::ssize(report.problems), "problem"));
  const Json reply = {{"files", std::to_string(report.files)},
                      {"rows", std::to_string(report.rows)},
                      {"problems", FindingsJson(report.problems)},
                      {"warnings", FindingsJson(report.warnings)}};
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, text));
  return report.problems.empty() ? kDone : kProblemsFound;
}

absl::StatusOr<int> RunCommand(Run& run, const CompactDirectory& options) {
  SKEP_ASSIGN_OR_RETURN(const client::LocalTable local, OpenTableDirectory(run, options));
  client::CompactCopyOptions copy;
  copy.output = run.AbsolutePath(options.output);
  copy.naming = AsciiLower(options.naming) == "hive4" ? OutputNaming::kHive4 : OutputNaming::kHive3;
  copy.dry_run = run.global().dry_run;
  SKEP_RETURN_IF_ERROR(CheckCopyDestination(run, local.directory, copy.output));
  Json reply = {
      {"output", Printable(copy.output)}, {"dryRun", copy.dry_run}, {"warnings", Json::array()}};
  copy.on_warning = [&](const std::string& message) {
    run.Warn(message);
    reply["warnings"].push_back(Printable(message));
  };
  copy.keep_going = [&run] {
    return run.io().interrupted ? absl::CancelledError("interrupted; no output was written")
                                : absl::OkStatus();
  };
  run.io().catch_interrupts(true);
  SKEP_ASSIGN_OR_RETURN(const auto partitions,
                        client::WriteCompactedCopy(run.io().fs, local, copy));
  SKEP_RETURN_IF_ERROR(PrintCompactedCopy(run, partitions, reply));
  if (options.write_ids.empty())
    run.Say("note: without --write-ids, every write on disk counts as committed");
  return kDone;
}

}  // namespace skep::cli
