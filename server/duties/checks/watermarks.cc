#include "server/duties/checks/watermarks.h"

#include <optional>
#include <variant>

#include <absl/time/time.h>
#include <fmt/format.h>

#include "server/state/catalog/catalog.h"
#include "server/state/files/files.h"
#include "server/state/table_check.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/root_markers.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"
#include "storage/model/replica_source.h"

namespace skep::duties {
namespace {

constexpr std::string_view kStampDirSuffix = "-unchecked";

// The highest transaction id and a newline follow.
std::string WatermarkPrefix(const TableRow& table) {
  return fmt::format(
      "{}\nwrite id {}\ntransaction ", table.location, table.next_write_id.value() - 1);
}

// The table whose watermark the event may change, or none.
TableId WatermarkedTableOf(const state::Event& event) {
  if (const auto* one = std::get_if<state::AllocatedEvent>(&event)) return one->table.id;
  if (const auto* one = std::get_if<state::TakenOverEvent>(&event)) return one->table.id;
  if (const auto* one = std::get_if<state::TableAddedEvent>(&event)) return one->table.id;
  if (const auto* one = std::get_if<state::TableAlteredEvent>(&event)) return one->table.id;
  if (const auto* one = std::get_if<state::TableDroppedEvent>(&event)) return one->table.id;
  const auto* compaction = std::get_if<state::CompactionEvent>(&event);
  return compaction != nullptr && compaction->row->state == CompactionState::kReadyForCleaning
             ? compaction->row->table
             : TableId();
}

absl::Status ReplaceSmallFile(fs::FileSystem& fs,
                              const std::string& path,
                              const std::string& contents) {
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(path));
  if (absl::Status status = fs::WriteSmallFile(fs, path, contents); !absl::IsNotFound(status))
    return status;
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(fs::ParentPath(path)));
  return fs::WriteSmallFile(fs, path, contents);
}

}  // namespace

std::string Watermarks::PathOf(const TableRow& table) const {
  for (const std::string& root : options_.roots) {
    if (fs::IsInside(root, table.location))
      return fs::JoinPath(
          root,
          fmt::format(
              "{}/tables/{:016x}-{}", fs::kRootMarkerDir, options_.store_id, table.id.value()));
  }
  return "";
}

void Watermarks::Note(const state::State& state, const std::vector<state::Event>& events) {
  for (const state::Event& event : events) {
    if (const TableId table = WatermarkedTableOf(event); !table.is_none())
      Update(state, table, /*changed=*/true);
  }
}

void Watermarks::Review(const state::State& state) {
  for (const state::SweepTarget& table : state.files().SweepTargets())
    Update(state, table.id, /*changed=*/false);
  const absl::MutexLock lock(&mutex_);
  std::erase_if(stamp_dirs_, [&](const auto& entry) {
    const auto& [table, dir] = entry;
    if (state.catalog().FindTable(table) != nullptr && !state.files().CheckNotSuspended(table).ok())
      return false;
    mutex_.AssertHeld();
    pending_[dir] = "";
    return true;
  });
  if (!pending_.empty() && std::exchange(idle_, false)) executor_.Post([this] { WritePending(); });
}

void Watermarks::Update(const state::State& state, TableId table, bool changed) {
  const TableRow* const row = state.catalog().FindTable(table);
  const bool is_wanted = state.catalog().PartitionCount(table) > options_.many_partitions &&
                         IsTransactional(row->kind) && !IsReplica(*row);
  const std::string path = is_wanted ? PathOf(*row) : "";
  if (const auto old = kept_.find(table); old != kept_.end() && old->second.path != path) {
    Put(old->second.path, "");
    kept_.erase(old);
  }
  if (path.empty()) return;
  absl::Status suspension = state.files().CheckNotSuspended(table);
  if (state::IsProvisional(suspension)) suspension = absl::OkStatus();
  if (state::ProgressOf(suspension) || fs::IsUnrecognizedRoot(suspension)) return;
  const auto [kept, is_new] = kept_.try_emplace(table, Kept{path});
  if (std::exchange(kept->second.in_service, suspension.ok()) == suspension.ok() && !is_new &&
      !changed)
    return;
  const absl::StatusOr<state::TableView> view = state.catalog().View(table);
  kept->second.in_service &= view.ok();
  Put(path,
      kept->second.in_service ? fmt::format("{}{}\n", WatermarkPrefix(*row), view->txns.ids.high)
                              : "");
}

void Watermarks::Put(const std::string& path, std::string contents) {
  const absl::MutexLock lock(&mutex_);
  pending_[path] = std::move(contents);
  if (std::exchange(idle_, false)) executor_.Post([this] { WritePending(); });
}

void Watermarks::WritePending() {
  std::map<std::string, std::string> files;
  {
    const absl::MutexLock lock(&mutex_);
    files.swap(pending_);
  }
  absl::Status status;
  std::erase_if(files, [&](const auto& file) {
    const auto& [path, contents] = file;
    const absl::Status replaced =
        contents.empty() ? fs_.RemoveTree(path) : ReplaceSmallFile(fs_, path, contents);
    status.Update(replaced);
    return replaced.ok();
  });
  if (!std::exchange(failing_, !status.ok()) && failing_)
    Log(LogLevel::kWarn, "warehouse.not_marked", {{"error", MessageOf(status)}});
  const absl::MutexLock lock(&mutex_);
  idle_ = pending_.empty();
  pending_.merge(files);
  if (!idle_) executor_.Post([this] { WritePending(); });
}

bool Watermarks::Agrees(const TableRow& table, TxnId highest_txn) const {
  const std::string path = PathOf(table);
  if (path.empty()) return false;
  const std::string prefix = WatermarkPrefix(table);
  std::string contents = fs::ReadSmallFile(fs_, path, std::ssize(prefix) + 20).value_or("");
  if (!contents.starts_with(prefix) || !contents.ends_with('\n')) return false;
  contents.pop_back();
  const std::optional<int64_t> txn = ParseInt64(contents.substr(prefix.size()));
  return txn && *txn <= highest_txn.value() && fs_.Stat(table.location).ok();
}

absl::Status Watermarks::WriteStamp(const std::string& dir, WriteId first) const {
  const std::string path = fs::JoinPath(dir, first.ToString());
  SKEP_RETURN_IF_ERROR(fs_.RemoveFile(path));
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(dir));
  // Some storage, such as S3, keeps whole seconds, and files from before the start must be older.
  clock_.SleepUntil(options_.started + std::chrono::seconds(1), {});
  return fs::WriteSmallFile(fs_, path, "");
}

bool Watermarks::Admit(const TableRow& table, TxnId highest_txn) {
  if (options_.is_restored || !Agrees(table, highest_txn)) return false;
  const std::string dir = PathOf(table).append(kStampDirSuffix);
  {
    const absl::MutexLock lock(&mutex_);
    if (passed_.contains(table.id)) return false;
    admitting_.insert(table.id);
  }
  const absl::Status stamped = WriteStamp(dir, table.next_write_id);
  const absl::MutexLock lock(&mutex_);
  admitting_.erase(table.id);
  stamp_dirs_[table.id] = dir;
  return stamped.ok();
}

void Watermarks::StopAdmitting(TableId table) {
  const auto is_done = [&] {
    mutex_.AssertReaderHeld();
    return !admitting_.contains(table);
  };
  const absl::MutexLock lock(&mutex_, absl::Condition(&is_done));
  passed_.insert(table);
}

absl::StatusOr<Watermarks::Stamps> Watermarks::ReadStamps(const TableRow& table) {
  Stamps stamps;
  std::string dir = PathOf(table);
  if (dir.empty()) return stamps;
  dir += kStampDirSuffix;
  const auto entries = fs::ListOrEmpty(fs_, dir);
  if (!entries.ok()) {
    // A server that is shut out of the root's markers keeps no watermarks there.
    const std::string markers = fs::ParentPath(fs::ParentPath(dir));
    const bool is_shut_out = fs::FaultOf(entries.status()) == fs::StorageFault::kDenied &&
                             fs::FaultOf(fs_.List(markers).status()) == fs::StorageFault::kDenied;
    const absl::MutexLock lock(&mutex_);
    if (is_shut_out && !stamp_dirs_.contains(table.id)) return stamps;
    return entries.status();
  }
  for (const fs::DirEntry& entry : *entries) {
    const std::optional<int64_t> first = ParseInt64(entry.name);
    if (!first || *first >= table.next_write_id.value()) continue;
    const std::string path = fs::JoinPath(dir, entry.name);
    SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs_.Stat(path));
    stamps[*first] = {path, info.modified};
  }
  const absl::MutexLock lock(&mutex_);
  if (!entries->empty()) stamp_dirs_[table.id] = dir;
  return stamps;
}

void Watermarks::Flush(std::chrono::milliseconds limit) {
  const absl::MutexLock lock(&mutex_);
  mutex_.AwaitWithTimeout(absl::Condition(&idle_), absl::FromChrono(limit));
}

}  // namespace skep::duties
