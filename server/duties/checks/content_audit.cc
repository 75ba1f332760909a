#include "server/duties/checks/content_audit.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/duties/ask.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/record/acceptance.h"

namespace skep::duties {
namespace {

std::string DirectoryOfRow(const TableRow& table, const FileRow& row) {
  return PartitionDirectory(table.location, row.partition);
}

struct FilesToRead {
  TableRow table;
  std::vector<FileRow> rows;
};

absl::StatusOr<FilesToRead> ChooseFiles(const state::State& state,
                                        const AuditRequest& request,
                                        const std::set<std::string>& suspects) {
  SKEP_ASSIGN_OR_RETURN(state::TableView view, state.catalog().View(request.table));
  FilesToRead files{.table = std::move(view.table)};
  const std::set<std::string> damaged = state.files().DamagedPartitions(request.table);
  for (const std::string& partition : request.partitions) {
    const std::string prefix = partition.empty() ? "" : partition + "/";
    const auto next = suspects.lower_bound(prefix);
    const bool has_suspect = next != suspects.end() && next->starts_with(prefix);
    if (!has_suspect && !damaged.contains(partition)) continue;
    SKEP_ASSIGN_OR_RETURN(const FileRecord record,
                          state.files().RecordOf(request.table, partition));
    for (const auto& [path, size] : record.files) {
      if (path.ends_with('/')) continue;
      if (!record.damaged.contains(path) && !suspects.contains(prefix + path)) continue;
      files.rows.push_back(RowOfRecord(request.table, record, path));
    }
  }
  return files;
}

class ContentAudit {
 public:
  ContentAudit(fs::FileSystem& fs, TableRow table, bool accepts, AuditReport report)
      : fs_(fs), table_(std::move(table)), accepts_(accepts), report_(std::move(report)) {}

  void Examine(const FileRow& row) { report_.unreadable.Update(Read(row)); }

  AuditReport Store(state::State& state,
                    state::Now now,
                    state::Unit& unit,
                    const std::string& user) {
    for (const state::FileCheck& check : checks_)
      state.files().NoteFileCheck(check, now, unit, user);
    for (const state::RecordUpdate& update : updates_)
      state.files().UpdateRecord(update, now, unit);
    return std::move(report_);
  }

 private:
  absl::Status Read(const FileRow& row) {
    const table::FileToVerify file = FileToVerifyOf(table_, row);
    const auto known = std::ranges::find(report_.problems, file.path, &AuditReport::Problem::path);
    const bool is_known = known != report_.problems.end();
    if (is_known && known->kind != table::FileProblem::Kind::kUnreadable) return absl::OkStatus();
    const absl::StatusOr<fs::FileInfo> info = fs_.Stat(file.path);
    if (!info.ok() && !absl::IsNotFound(info.status())) return info.status();
    if (!info.ok() || !HasRecordedSize(file, *info)) {
      if (row.file.damaged) ReportGone(row);
      return absl::OkStatus();
    }
    const absl::StatusOr<uint32_t> checksum = table::VerifyFile(fs_, file);
    if (checksum.ok()) {
      checks_.push_back({row, *checksum});
      return absl::OkStatus();
    }
    if (ReasonOf(checksum.status()) != ErrorReason::kCorruptFile) return checksum.status();
    if (is_known) {
      report_.problems.erase(known);
      --report_.problem_count;
    }
    const table::FileProblem problem = DescribeChangedFile(fs_, table_, row);
    if (accepts_) {
      SKEP_RETURN_IF_ERROR(Accept(row, file, problem));
    } else {
      checks_.push_back({row});
    }
    Report(row, problem);
    return absl::OkStatus();
  }

  // Reads would go on refusing a file that contradicts its own checksums.
  absl::Status Accept(const FileRow& row,
                      table::FileToVerify file,
                      const table::FileProblem& problem) {
    file.checksum.reset();
    if (!problem.CanBeAccepted() || IsChecksumMismatch(table::VerifyFile(fs_, file).status())) {
      return table::RefuseAcceptance(
          problem, DirectoryOfRow(table_, row), table_.name, row.partition);
    }
    SKEP_ASSIGN_OR_RETURN(const auto opened, fs_.OpenForRead(file.path));
    SKEP_ASSIGN_OR_RETURN(const uint32_t checksum, fs::ChecksumOf(*opened, file.size));
    checks_.push_back({row, checksum, /*accepted=*/true});
    return absl::OkStatus();
  }

  // The audit of the directory says nothing of a file that has been replaced but not yet cleaned,
  // and names only the directory if that is gone as a whole.
  void ReportGone(const FileRow& row) {
    if (accepts_) {
      updates_.push_back({.table = row.table, .partition = row.partition, .erase = {row.path}});
    }
    Report(row, {table::FileProblem::Kind::kMissing, row.path, row.file.size});
  }

  void Report(const FileRow& row, const table::FileProblem& problem) {
    const std::string dir = DirectoryOfRow(table_, row);
    const AuditReport::Problem entry{problem.kind,
                                     row.partition,
                                     fs::JoinPath(dir, row.path),
                                     MessageOf(problem.ToStatus(dir, table_.name, row.partition))};
    if (accepts_) {
      Log(LogLevel::kWarn, "files.accepted", {{"path", entry.path}});
    } else if (!row.file.damaged) {
      Log(LogLevel::kError,
          "files.damaged",
          {{"table", ObjectName(table_.name, row.partition)}, {"error", entry.message}});
    }
    ++report_.problem_count;
    if (report_.problems.size() < AuditReport::kMaxProblems) report_.problems.push_back(entry);
  }

  fs::FileSystem& fs_;
  const TableRow table_;
  const bool accepts_;
  AuditReport report_;
  std::vector<state::FileCheck> checks_;
  std::vector<state::RecordUpdate> updates_;
};

}  // namespace

table::FileToVerify FileToVerifyOf(const TableRow& table, const FileRow& row) {
  FileRecord record{.files = {{row.path, row.file.size}}};
  if (const auto checksum = row.file.known_checksum()) record.checksums[row.path] = *checksum;
  return table::FileToVerify::OfRecord(
      DirectoryOfRow(table, row), record, row.path, table.kind, table.format);
}

bool HasRecordedSize(const table::FileToVerify& file, const fs::FileInfo& info) {
  return file.may_grow ? info.size >= file.size : info.size == file.size;
}

FileRow RowOfRecord(TableId table, const FileRecord& record, const std::string& path) {
  FileRow row{table, record.partition, path, {.size = record.files.at(path)}};
  if (const auto checksum = FindChecksum(record.checksums, path)) row.file.checksum = *checksum;
  row.file.damaged = record.damaged.contains(path);
  return row;
}

std::optional<FileRow> EntryOfCorruptFile(const absl::Status& error,
                                          const TableRow& table,
                                          const FileRecord& record) {
  if (ReasonOf(error) != ErrorReason::kCorruptFile) return std::nullopt;
  const std::string dir = PartitionDirectory(table.location, record.partition);
  const std::string named = MetadataOf(error)["path"];
  for (const auto& [path, size] : record.files) {
    if (fs::JoinPath(dir, path) == named) return RowOfRecord(table.id, record, path);
  }
  return std::nullopt;
}

table::FileProblem DescribeChangedFile(fs::FileSystem& fs,
                                       const TableRow& table,
                                       const FileRow& row) {
  return table::ChangedFile(fs, DirectoryOfRow(table, row), row.path, row.file.size);
}

absl::Status ChangedFileError(fs::FileSystem& fs, const TableRow& table, const FileRow& row) {
  return DescribeChangedFile(fs, table, row)
      .ToStatus(DirectoryOfRow(table, row), table.name, row.partition);
}

void AuditContents(CommandPort& port,
                   Executor& executor,
                   fs::FileSystem& fs,
                   AuditRequest request,
                   const std::vector<std::string>& suspects,
                   AuditReport report,
                   absl::AnyInvocable<void(absl::StatusOr<AuditReport>)> done) {
  if (request.partitions.empty()) return done(std::move(report));
  const bool accepts = request.mode == AuditMode::kAccept;
  const std::string user = request.user;
  Ask<FilesToRead>(
      port,
      executor,
      [request = std::move(request), suspects = std::set(suspects.begin(), suspects.end())](
          state::State& state, state::Now, state::Unit&) {
        return ChooseFiles(state, request, suspects);
      },
      [&port, &executor, &fs, accepts, user, report = std::move(report), done = std::move(done)](
          absl::StatusOr<FilesToRead> files) mutable {
        if (!files.ok()) return done(files.status());
        // These repeat what the record said. Each file is read again now, or has been found intact.
        report.problem_count -=
            static_cast<int64_t>(std::erase_if(report.problems, [](const auto& one) {
              return one.kind == table::FileProblem::Kind::kChanged;
            }));
        if (files->rows.empty()) return done(std::move(report));
        const auto audit =
            std::make_shared<ContentAudit>(fs, std::move(files->table), accepts, std::move(report));
        for (const FileRow& row : files->rows) audit->Examine(row);
        Ask<AuditReport>(
            port,
            executor,
            [audit, user](state::State& state, state::Now now, state::Unit& unit) {
              return audit->Store(state, now, unit, user);
            },
            std::move(done));
      });
}

}  // namespace skep::duties
