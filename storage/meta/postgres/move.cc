#include "storage/meta/postgres/move.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/fs/posix/posix_in_place_file.h"
#include "storage/meta/check_store.h"
#include "storage/meta/local_restore.h"
#include "storage/meta/postgres/idle_store.h"
#include "storage/meta/postgres/position_file.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/meta/sqlite/file_care.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

absl::Status Refusal(const std::string& message) {
  return MakeError(ErrorReason::kInvalidRequest, message);
}

absl::Status RestoreUnreviewed() {
  return Refusal("the last restore has not been reviewed; `skepctl status` says how to finish it");
}

absl::StatusOr<LoadedStore> LoadLocalStore(const Options& options) {
  return LoadStoreFile(options.local,
                       options.local.tables.path,
                       "the local store is damaged; run `skepd --check-store` without store.url");
}

bool IsSame(const StateCopy& a, const StateCopy& b) {
  return a.store_id == b.store_id && a.state == b.state;
}

// The database may hold what an interrupted move left, a store that was moved away, or one that a
// daemon created and nobody used.
absl::Status CheckReplaceable(IdleStore& store, const StateCopy& copy) {
  if (!store.head()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const StateCopy found, store.Load());
  const bool unused = found.state.counters.next_table == StoredState().counters.next_table &&
                      found.state.databases.empty();
  const bool moved_away = !store.head().value_or(Head()).moved_to.empty() &&
                          found.store_id == copy.store_id &&
                          found.state.counters.seq <= copy.state.counters.seq;
  if (unused || moved_away || IsSame(found, copy)) return absl::OkStatus();
  return Refusal("the database of store.url already holds a store; use an empty database");
}

// Afterwards no daemon opens the local store.
absl::Status RetireLocalStore(fs::FileSystem& fs, const std::string& path, const StateCopy& copy) {
  SKEP_RETURN_IF_ERROR(WritePositionFile(path, {static_cast<int64_t>(copy.store_id)}));
  fs::PosixInPlaceFiles files;
  return SyncFileAndName(fs, files, PositionFilePath(path));
}

// A local store may be in the way only if an earlier move made it.
absl::Status CheckMovedHere(const Options& options, const Head& head, const StateCopy& copy) {
  SKEP_ASSIGN_OR_RETURN(const LoadedStore local, LoadLocalStore(options));
  const bool continues = !head.moved_to.empty() && local.copy.store_id == copy.store_id &&
                         local.copy.state.counters.seq >= copy.state.counters.seq;
  if (continues || IsSame(local.copy, copy)) return absl::OkStatus();
  return Refusal(Printable(options.local.tables.path) +
                 " already holds another store; move it away");
}

// `give_up_source` runs when the file is complete, and before it has its name.
absl::Status InstallLocally(fs::FileSystem& fs,
                            const SqliteOptions& local,
                            const StateCopy& copy,
                            absl::FunctionRef<absl::Status()> give_up_source) {
  const std::string work = local.path + "-move.new";
  SqliteOptions staged = local;
  staged.path = fs::JoinPath(work, fs::BaseName(local.path));
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(work));
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(work));
  SKEP_RETURN_IF_ERROR(WriteStoreFile(staged, copy));
  SKEP_RETURN_IF_ERROR(give_up_source());
  SKEP_RETURN_IF_ERROR(fs.RenameNoReplace(staged.path, local.path));
  return fs.RemoveTree(work);
}

// Keeps the file that an interrupted move has installed.
absl::Status InstallOnce(fs::FileSystem& fs,
                         const Options& options,
                         const Head& head,
                         const StateCopy& copy,
                         absl::FunctionRef<absl::Status()> give_up_source) {
  if (!fs.Stat(options.local.tables.path).ok())
    return InstallLocally(fs, options.local.tables, copy, give_up_source);
  SKEP_RETURN_IF_ERROR(CheckMovedHere(options, head, copy));
  return give_up_source();
}

// The last step of a move to PostgreSQL. Returns its report.
absl::StatusOr<std::string> SetAside(fs::FileSystem& fs, const SqliteOptions& local) {
  const std::string aside = local.path + "-moved-" + CompactTime(local.now);
  SKEP_RETURN_IF_ERROR(fs.RenameNoReplace(local.path, aside));
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(DirectoryOf(local.path)));
  return fmt::format(
      "Moved the store to PostgreSQL. Start the daemons with store.url. The old file is now {}.\n",
      Printable(aside));
}

absl::Status CheckMayLeave(const Head& head,
                           const StateCopy& copy,
                           const std::string& path,
                           const std::string& destination) {
  if (!head.halted.empty() && head.moved_to != destination) return Refusal(head.halted);
  if (const auto seen = ReadPositionFile(path); seen && WentBack(*seen, head.position))
    return Refusal("PostgreSQL lacks write batches that this host has seen; run `skepd restore`");
  if (head.unreviewed) return RestoreUnreviewed();
  return RequireSound(copy.state);
}

}  // namespace

absl::StatusOr<std::string> MoveToPostgres(const Options& options) {
  const std::string& path = options.local.tables.path;
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  SKEP_RETURN_IF_ERROR(CheckDataDirectoryOwner(path));
  if (fs.Stat(RestoreReportPath(path)).ok() || fs.Stat(RestoreMarkerPath(path)).ok())
    return RestoreUnreviewed();
  if (!fs.Stat(path).ok() && fs.Stat(PositionFilePath(path)).ok())
    return "This host's store is already in PostgreSQL.\n";
  SKEP_ASSIGN_OR_RETURN(LoadedStore local, LoadLocalStore(options));
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<IdleStore> store, IdleStore::Open(options));
  SKEP_RETURN_IF_ERROR(CheckReplaceable(*store, local.copy));
  SKEP_RETURN_IF_ERROR(RetireLocalStore(fs, path, local.copy));
  const absl::StatusOr<Position> position = store->Replace(local.copy, "");
  SKEP_RETURN_IF_ERROR(Annotate(position.status(), "the move is unfinished, run it again"));
  SKEP_RETURN_IF_ERROR(WritePositionFile(path, *position));
  local.store.reset();
  return SetAside(fs, options.local.tables);
}

absl::StatusOr<std::string> MoveToSqlite(const Options& options, const std::string& host) {
  const std::string& path = options.local.tables.path;
  const std::string destination = host + ":" + path;
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  SKEP_RETURN_IF_ERROR(CheckDataDirectory(path));
  SKEP_RETURN_IF_ERROR(CheckDataDirectoryOwner(path));
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<IdleStore> store, IdleStore::Open(options));
  SKEP_ASSIGN_OR_RETURN(const StateCopy copy, store->Load());
  const Head head = store->head().value_or(Head());
  SKEP_RETURN_IF_ERROR(CheckMayLeave(head, copy, path, destination));
  const bool again = head.moved_to == destination && fs.Stat(path).ok();
  SKEP_RETURN_IF_ERROR(
      InstallOnce(fs, options, head, copy, [&] { return store->MarkMoved(destination); }));
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(DirectoryOf(path)));
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(PositionFilePath(path)));
  if (again) return fmt::format("The store is already in {}.\n", Printable(path));
  return fmt::format(
      "Moved the store to {}. Start one daemon without store.url. The tables in "
      "PostgreSQL (skep_*) are no longer served, and can be dropped.\n",
      Printable(path));
}

}  // namespace skep::meta::postgres
