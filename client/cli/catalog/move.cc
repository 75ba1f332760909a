// `move table`, `move database` and `move warehouse`.

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "client/catalog/move_table.h"
#include "client/cli/arguments/resource.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "client/cli/output/print.h"
#include "client/session/table_wire.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

using Database = v1::ListDatabasesResponse::Database;

std::string DirectoryOf(const Database& database, const std::string& root) {
  return database.location().empty() ? fs::JoinPath(root, database.name() + ".db")
                                     : database.location();
}

class MoveJob {
 public:
  MoveJob(Run& run, client::Session& session, std::string to)
      : run_(run), session_(session), to_(std::move(to)) {}

  absl::Status OfTable(const std::string& text) {
    SKEP_ASSIGN_OR_RETURN(const TableName name, ParseTableName(text));
    SKEP_ASSIGN_OR_RETURN(const auto reply, run_.Call(client::RequestForTable(name)));
    const std::string& location = reply.table().location();
    if (location.empty())
      return MakeError(ErrorReason::kOperationNotAllowed, text + " is a view, and has no files");
    if (location != to_) return MoveOne(reply.table(), location, to_);
    run_.Say(name.ToString() + " is already at " + to_);
    return absl::OkStatus();
  }

  absl::Status OfDatabase(const std::string& text) {
    v1::ListDatabasesRequest find;
    SKEP_ASSIGN_OR_RETURN(*find.mutable_name(), MakeDatabaseName(text));
    SKEP_ASSIGN_OR_RETURN(const auto found, run_.Call(find));
    if (found.databases().empty())
      return MakeError(ErrorReason::kNoSuchDatabase, "there is no database " + find.name());
    const Database& database = found.databases(0);
    v1::ListTablesRequest list;
    list.set_database(database.name());
    SKEP_ASSIGN_OR_RETURN(const auto tables, run_.List(list));
    std::set<std::string> destinations;
    for (const v1::Table& table : tables.tables()) {
      const std::string& location = table.location();
      const std::string parent = fs::ParentPath(location);
      if (parent == to_) continue;
      const bool in_database =
          parent == database.location() || fs::BaseName(parent) == database.name() + ".db";
      if (!in_database && table.kind() == v1::TABLE_KIND_EXTERNAL) {
        if (HasPathPrefix(location, to_)) continue;
        run_.Warn(TableOf(table.name()) + " is external and stays at " + location +
                  "; `skepctl move table` moves it");
        continue;
      }
      // As in an operator's copy of the database's directory, the directories keep their names.
      const std::string to =
          fs::JoinPath(to_, in_database ? fs::BaseName(location) : table.name().table());
      if (destinations.insert(to).second) {
        SKEP_RETURN_IF_ERROR(TryToMove(table, location, to));
      } else {
        NoteFailure(table, "another table goes to " + to + "; use `skepctl move table`");
      }
    }
    return FinishDatabase(database);
  }

  absl::Status OfWarehouse(const std::string& text) {
    SKEP_ASSIGN_OR_RETURN(const std::string from, fs::NormalizeLocation(run_.AbsolutePath(text)));
    if (from != to_ && Place(from) == to_) {
      return MakeError(ErrorReason::kLocationNotAllowed,
                       from + " and " + to_ + " are the same place, where the tables can stay");
    }
    if (Place(from).Overlaps(to_)) {
      return MakeError(ErrorReason::kLocationNotAllowed,
                       from + " and " + to_ + " overlap; choose another destination");
    }
    SKEP_ASSIGN_OR_RETURN(const auto tables, run_.List(v1::ListTablesRequest()));
    for (const v1::Table& table : tables.tables()) {
      // The partitions of an external table can lie anywhere.
      if (HasPathPrefix(table.location(), from) ||
          (table.kind() == v1::TABLE_KIND_EXTERNAL && table.partition_count() > 0))
        SKEP_RETURN_IF_ERROR(TryToMove(table, from, to_));
    }
    if (moved_ + failed_ == 0 && absl::IsNotFound(run_.io().fs.Stat(from).status()))
      return MakeError(ErrorReason::kInvalidRequest, from + " does not exist, and has no tables");
    SKEP_RETURN_IF_ERROR(FinishDatabasesIn(from));
    SKEP_ASSIGN_OR_RETURN(const auto status, run_.Call(v1::GetStatusRequest()));
    if (!status.warehouse_roots().empty() && status.warehouse_roots(0) == from)
      run_.Warn("new tables still go to " + from + "; put " + to_ + " first in warehouse.roots");
    return absl::OkStatus();
  }

  absl::StatusOr<int> Finish() {
    const bool dry_run = run_.global().dry_run;
    SKEP_RETURN_IF_ERROR(PrintReply(run_, {{"tables", tables_}, {"dryRun", dry_run}}, text_));
    std::string summary = (dry_run ? "would move " : "moved ") + Counted(moved_, "table");
    if (failed_ > 0) {
      summary += fmt::format("; {} failed: correct the cause and run this again", failed_);
    } else if (moved_ > 0 && !dry_run) {
      summary += "; the old directories are unchanged: remove them once no query reads them";
    }
    run_.Say(summary);
    return failed_ > 0 ? kProblemsFound : kDone;
  }

 private:
  absl::Status MoveOne(const v1::Table& table, const std::string& from, const std::string& to) {
    const std::string name = TableOf(table.name());
    const client::MoveOptions options{.table = {table.name().database(), table.name().table()},
                                      .from = from,
                                      .to = to,
                                      .dry_run = run_.global().dry_run,
                                      .lock = run_.lock_options()};
    SKEP_ASSIGN_OR_RETURN(const client::MovedTable result,
                          client::MoveTable(session_, run_.io().fs, options));
    if (!result.moved) return absl::OkStatus();
    ++moved_;
    text_ += fmt::format("{}: {}\n", name, Printable(result.location));
    tables_.push_back({{"table", name},
                       {"from", table.location()},
                       {"to", result.location},
                       {"files", result.files},
                       {"bytes", result.bytes},
                       {"copiedFiles", result.copied_files},
                       {"copiedBytes", result.copied_bytes}});
    if (!options.dry_run) {
      run_.Say(fmt::format("{}: verified {} ({}), copied {}",
                           name,
                           Counted(result.files, "file"),
                           FormatBytes(result.bytes),
                           result.copied_files));
    }
    if (result.source_missing)
      run_.Warn(table.location() + " is missing, so only the record of files is compared");
    if (result.staying_partitions > 0) {
      run_.Warn(fmt::format("{} has {} with a location elsewhere, which did not move",
                            name,
                            Counted(result.staying_partitions, "partition")));
    }
    return absl::OkStatus();
  }

  // One table's failure does not stop the others, unless the server is gone.
  absl::Status TryToMove(const v1::Table& table, const std::string& from, const std::string& to) {
    absl::Status status = MoveOne(table, from, to);
    if (status.ok() || absl::IsUnavailable(status)) return status;
    if (ReasonOf(status) != ErrorReason::kNoSuchTable) NoteFailure(table, MessageOf(status));
    return absl::OkStatus();
  }

  void NoteFailure(const v1::Table& table, const std::string& why) {
    ++failed_;
    const std::string error = Printable(why);
    text_ += fmt::format("{}: failed: {}\n", TableOf(table.name()), error);
    tables_.push_back(
        {{"table", TableOf(table.name())}, {"from", table.location()}, {"error", error}});
  }

  absl::Status FinishDatabase(const Database& database) {
    SKEP_ASSIGN_OR_RETURN(const auto status, run_.Call(v1::GetStatusRequest()));
    const std::string root = status.warehouse_roots().empty() ? "" : status.warehouse_roots(0);
    SKEP_RETURN_IF_ERROR(KeepClosed(DirectoryOf(database, root), to_));
    return SetLocation(database, to_);
  }

  absl::Status FinishDatabasesIn(const std::string& from) {
    SKEP_ASSIGN_OR_RETURN(const auto databases, run_.List(v1::ListDatabasesRequest()));
    for (const Database& database : databases.databases()) {
      const std::string directory = DirectoryOf(database, from);
      if (!HasPathPrefix(directory, from)) continue;
      const std::string to = to_ + directory.substr(from.size());
      SKEP_RETURN_IF_ERROR(KeepClosed(directory, to));
      if (!database.location().empty()) SKEP_RETURN_IF_ERROR(SetLocation(database, to));
    }
    return absl::OkStatus();
  }

  // A database's new tables stay as private as before, unless it moves in with other things.
  absl::Status KeepClosed(const std::string& from, const std::string& to) {
    fs::FileSystem& fs = run_.io().fs;
    if (run_.global().dry_run || failed_ > 0 || !fs.CapabilitiesAt(to).permissions)
      return absl::OkStatus();
    const auto before = fs.List(from);
    SKEP_ASSIGN_OR_RETURN(const auto moved, fs::ListOrEmpty(fs, to));
    if (!before.ok() ||
        !std::ranges::includes(*before, moved, {}, &fs::DirEntry::name, &fs::DirEntry::name))
      return absl::OkStatus();
    return fs::LimitAccess(fs, to, {from}, /*depth=*/0);
  }

  // New tables go there. It is set last, because the old one says which tables are to move.
  absl::Status SetLocation(const Database& database, const std::string& location) {
    if (run_.global().dry_run || failed_ > 0) return absl::OkStatus();
    v1::UpdateDatabaseRequest request;
    request.set_name(database.name());
    v1::CreateDatabaseRequest& definition = *request.mutable_definition();
    definition.set_comment(database.comment());
    definition.set_location(location);
    definition.set_owner(database.owner());
    *definition.mutable_properties() = database.properties();
    return run_.Call(std::move(request)).status();
  }

  Run& run_;
  client::Session& session_;
  const std::string to_;
  int64_t moved_ = 0;
  int64_t failed_ = 0;
  std::string text_;
  Json tables_ = Json::array();
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Move& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(std::string to, fs::NormalizeLocation(run.AbsolutePath(options.to)));
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.streaming_session());
  MoveJob job(run, *session, std::move(to));
  SKEP_RETURN_IF_ERROR(options.scope == Move::Scope::kTable      ? job.OfTable(options.source)
                       : options.scope == Move::Scope::kDatabase ? job.OfDatabase(options.source)
                                                                 : job.OfWarehouse(options.source));
  return job.Finish();
}

}  // namespace skep::cli
