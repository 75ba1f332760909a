#include "storage/meta/open_store.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/meta/check_store.h"
#include "storage/meta/log/recovery.h"
#include "storage/meta/reserved_store.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

// A start that needs room on a full disk, told what for.
absl::Status WhyItNeedsRoom(const absl::Status& status) {
  if (ReasonOf(status) != ErrorReason::kStoreFull) return status;
  return MakeError(
      ErrorReason::kStoreFull,
      MessageOf(status) +
          "; starting applies the log to the tables, which needs disk space: free some, then start "
          "again. Nothing is lost; do not remove any file from the data directory",
      MetadataOf(status));
}

}  // namespace

absl::StatusOr<std::unique_ptr<MetaStore>> OpenStore(const LogStoreOptions& options) {
  absl::StatusOr<std::unique_ptr<MetaStore>> store = LogStore::Open(options);
  const auto is_full = [&] { return ReasonOf(store.status()) == ErrorReason::kStoreFull; };
  // After any other failure the reserve may be that of a daemon that runs.
  std::unique_ptr<DiskReserve> reserve;
  if (options.reserve_bytes > 0 && (store.ok() || is_full())) {
    reserve = FileReserve(options.tables.path, options.reserve_bytes);
    while (is_full() && reserve->GiveBack()) store = LogStore::Open(options);
  }
  if (!store.ok()) return WhyItNeedsRoom(store.status());
  if (reserve == nullptr) return store;
  static auto* const system_clock = new SystemClock;
  return std::make_unique<ReservedStore>(*std::move(store),
                                         std::move(reserve),
                                         options.clock != nullptr ? *options.clock : *system_clock);
}

absl::StatusOr<std::vector<std::string>> CheckStore(const LogStoreOptions& options,
                                                    SqliteStore::Depth depth) {
  const std::string& path = options.tables.path;
  fs::PosixFileSystem system_fs(fs::NewFileAccess::kPrivate);
  fs::FileSystem& fs = options.fs != nullptr ? *options.fs : system_fs;
  if (absl::IsNotFound(fs.Stat(path).status())) {
    return MakeError(ErrorReason::kStorageUnwritable,
                     fmt::format("there is no store {}; give the path of one", Printable(path)),
                     {{"path", path}, {"errno", "ENOENT"}});
  }
  SKEP_ASSIGN_OR_RETURN(const RecoveredTables recovered, OpenTablesAfterLog(fs, options.tables));
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> findings, recovered.tables->CheckFile(depth));
  SKEP_ASSIGN_OR_RETURN(const StoredState state, recovered.tables->Load());
  for (std::string& finding : CheckInvariants(state)) findings.push_back(std::move(finding));
  return findings;
}

}  // namespace skep::meta
