#include "storage/meta/state_copy.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/random.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/copy_file.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/meta/log/recovery.h"
#include "storage/meta/open_store.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

class Batcher {
 public:
  Batcher(const CounterRow& counters, absl::FunctionRef<absl::Status(const Effects&)> take)
      : counters_(counters), take_(take) {}

  template <class Row>
  void Add(Row row, size_t bytes = 0) {
    constexpr size_t kBytesPerBatch = 4 << 20;
    constexpr size_t kRowsPerBatch = 10'000;
    batch_.push_back(Put<Row>{std::move(row)});
    bytes_ += bytes;
    if (batch_.size() == kRowsPerBatch || bytes_ >= kBytesPerBatch)
      Flush().IgnoreError();  // the last Flush returns it
  }
  template <class... Map>
  void AddValues(const Map&... maps) {
    const auto add = [this](const auto& map) {
      for (const auto& [key, row] : map) this->Add(row);
    };
    (add(maps), ...);
  }
  absl::Status Flush() {
    batch_.push_back(Put<CounterRow>{counters_});
    if (status_.ok()) status_ = take_(batch_);
    batch_.clear();
    bytes_ = 0;
    return status_;
  }

 private:
  const CounterRow& counters_;
  const absl::FunctionRef<absl::Status(const Effects&)> take_;
  Effects batch_;
  size_t bytes_ = 0;  // of its large rows
  absl::Status status_;
};

// With the log of a backup that was taken before a migration.
absl::Status CopyBackup(fs::FileSystem& fs, const std::string& backup, const std::string& store) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(backup));
  std::string magic(6, '\0');
  if (!file->ReadAt(0, std::ssize(magic), magic.data()).ok() || magic != "SQLite") {
    return MakeError(
        ErrorReason::kInvalidRequest,
        Printable(backup) + " is not a backup; give a file that `skepctl backup` wrote",
        {{"path", backup}});
  }
  SKEP_RETURN_IF_ERROR(fs::CopyFile(fs, backup, store));
  const std::string name = fs::BaseName(backup);
  const std::string directory =
      backup.find('/') == std::string::npos ? "." : fs::ParentPath(backup);
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(directory));
  for (const fs::DirEntry& entry : entries) {
    if (!entry.name.starts_with(name + "-log.") && entry.name != name + "-wal") continue;
    SKEP_RETURN_IF_ERROR(fs::CopyFile(
        fs, fs::JoinPath(directory, entry.name), store + entry.name.substr(name.size())));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ForEachBatchOf(const StoredState& state,
                            absl::FunctionRef<absl::Status(const Effects&)> take) {
  Batcher batcher(state.counters, take);
  batcher.AddValues(state.txns, state.replicas, state.resolved_txns, state.aborted_txns);
  batcher.AddValues(state.databases, state.tables, state.dropped_tables, state.partitions);
  batcher.AddValues(state.retired_locations, state.unrecorded, state.table_changes);
  batcher.AddValues(state.write_ids, state.resolved_write_ids, state.aborted_write_ids);
  batcher.AddValues(state.components, state.write_marks, state.view_locks, state.locks);
  batcher.AddValues(state.compactions, state.requests);
  for (const auto& [key, value] : state.attachments)
    batcher.Add(AttachmentRow{std::get<0>(key), std::get<1>(key), std::get<2>(key), {value}});
  for (const auto& [key, file] : state.files)
    batcher.Add(FileRow{std::get<0>(key), std::get<1>(key), std::get<2>(key), file});
  for (const auto& [key, value] : state.history) batcher.Add(HistoryRow{key, value});
  for (const auto& [id, row] : state.notifications) batcher.Add(row, row.data.bytes.size());
  return batcher.Flush();
}

absl::Status WriteStoreFile(const SqliteOptions& options, const StateCopy& copy) {
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<SqliteStore> store, SqliteStore::Open(options));
  SKEP_RETURN_IF_ERROR(store->SetId(copy.store_id));
  return ForEachBatchOf(copy.state, [&](const Effects& batch) { return store->Append(batch); });
}

absl::StatusOr<Backup> BackUpState(SqliteOptions options,
                                   const StateCopy& copy,
                                   const BackupRequest& request) {
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  const std::string name = fs::BaseName(options.path);
  const std::string work = fs::JoinPath(
      request.directory, fmt::format("{}.{:x}.new", name, SystemRandom().NextUint64()));
  options.path = fs::JoinPath(work, name);
  absl::Status written = Annotate(fs.CreateDirectories(work), "backup.directory");
  if (written.ok()) written = WriteStoreFile(options, copy);
  absl::StatusOr<Backup> backup = written.ok() ? BackUpStore(options.path, request) : written;
  fs.RemoveTree(work).IgnoreError();
  return backup;
}

absl::StatusOr<LoadedStore> LoadStoreFile(LogStoreOptions options,
                                          const std::string& path,
                                          const std::string& damaged) {
  options.tables.path = path;
  options.tables.auto_migrate = true;
  const auto findings = CheckStore(options, SqliteStore::Depth::kDeep);
  if (ReasonOf(findings.status()) == ErrorReason::kCorruptStore)
    return MakeError(ErrorReason::kCorruptStore, damaged);
  SKEP_RETURN_IF_ERROR(findings.status());
  if (!findings->empty())
    return MakeError(ErrorReason::kCorruptStore, damaged + " (" + findings->front() + ")");
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  SKEP_ASSIGN_OR_RETURN(RecoveredTables opened, OpenTablesAfterLog(fs, options.tables));
  LoadedStore loaded{.store = std::move(opened.tables)};
  SKEP_ASSIGN_OR_RETURN(loaded.copy.state, loaded.store->Load());
  loaded.copy.store_id = loaded.store->id();
  return loaded;
}

absl::StatusOr<LoadedStore> LoadBackup(const LogStoreOptions& options,
                                       const std::string& backup,
                                       const std::string& work) {
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  const std::string copy = fs::JoinPath(work, fs::BaseName(options.tables.path));
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(work));
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(work));
  SKEP_RETURN_IF_ERROR(CopyBackup(fs, backup, copy));
  auto loaded = LoadStoreFile(options, copy, "the backup is damaged; use an older one");
  if (!loaded.ok()) return Annotate(loaded.status(), Printable(backup));
  return loaded;
}

}  // namespace skep::meta
