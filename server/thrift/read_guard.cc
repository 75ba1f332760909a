#include "server/thrift/read_guard.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "server/duties/checks/file_audit.h"
#include "server/duties/checks/foreign_directories.h"
#include "server/duties/initiator_rules.h"
#include "server/duties/table_facts.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "server/thrift/misread_definitions.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/task_runner.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/model/remedy.h"
#include "storage/table/placeholder_base.h"
#include "storage/table/sources.h"

namespace skep::thrift {
namespace {

constexpr size_t kListingThreads = 32;
constexpr size_t kPartitionsPerThread = 8;
constexpr size_t kMaxRememberedTables = 1000;
// A check holds for this many times as long as it took, up to the limit.
constexpr int kHoldFactor = 20;
constexpr std::chrono::hours kMaxHold{1};

// Of open transactions other than compactions.
std::vector<LockRow> ReadLocksOn(const state::State& state, const TableName& table) {
  std::vector<LockRow> locks =
      state.Locks({.resource = LockResource{table.database, table.table, ""}, .limit = INT64_MAX});
  std::erase_if(locks, [&](const LockRow& lock) {
    const std::optional<state::State::Owner> owner = state.OwnerOf(lock.txn);
    return lock.kind != LockKind::kSharedRead || lock.state != LockState::kAcquired ||
           lock.resource.table.empty() || !owner || owner->is_compaction;
  });
  return locks;
}

absl::StatusOr<std::optional<table::TrinoMisread>> PrepareForTrino(
    fs::FileSystem& fs,
    const std::string& dir,
    const acid::Listing& listing,
    const WriteIdSnapshot& write_ids,
    const acid::Visibility& visibility) {
  // Skep's own writers have seen to this, but not Hive or a replication.
  if (table::HasValidBase(listing, EverythingVisible()) && !table::HasValidBase(listing, write_ids))
    SKEP_RETURN_IF_ERROR(table::AddPlaceholderBase(fs, dir, listing));
  return table::FindTrinoMisread(fs, dir, listing, write_ids, visibility);
}

bool ChangesRowsOf(const state::State& state, TxnId txn, const TableName& table) {
  return std::ranges::any_of(
      state.Locks({.txn = txn, .limit = INT64_MAX}), [&](const LockRow& lock) {
        return lock.resource.database == table.database && lock.resource.table == table.table &&
               (lock.op == WriteOp::kUpdate || lock.op == WriteOp::kDelete);
      });
}

// The partitions with an interrupted compaction that the names in `locked` may stand for, if they
// may be on an object store. This runs on the loop, which must not ask the storage.
std::set<std::string> InterruptedAmong(const state::State& state,
                                       const TableName& table,
                                       const std::set<std::string>& locked) {
  const TableRow* const row = state.catalog().FindTable(table);
  if (row == nullptr || !IsTransactional(row->kind) || !fs::IsInCloud(row->location)) return {};
  std::set<std::string> partitions =
      state.catalog().View(row->id).value_or(state::TableView()).interrupted;
  const auto is_directory = [&](const std::string& name) {
    return !name.empty() && state.catalog().HasPartition(table, name);
  };
  if (std::ranges::all_of(locked, is_directory))
    std::erase_if(partitions, [&](const std::string& name) { return !locked.contains(name); });
  return partitions;
}

}  // namespace

struct ReadGuard::Scan {
  Reader reader = Reader::kTrino;
  state::TableView now = {};
  std::vector<FileRecord> partitions = {};
  std::set<std::string> damaged = {};
  WriteIdSnapshot write_ids = {};  // that the reader has
};

absl::Status ReadGuard::Resolve(const state::State& state,
                                const TableName& table,
                                const std::set<std::string>& partitions,
                                Scan& scan) {
  SKEP_ASSIGN_OR_RETURN(const state::TableInfo info, state.catalog().GetTable(table));
  if (!IsTransactional(info.row.kind)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(scan.now, state.catalog().View(info.row.id));
  scan.write_ids = scan.now.write_ids;
  scan.damaged = state.files().DamagedPartitions(info.row.id);
  // A lock may spell a partition differently from its directory.
  const auto is_directory = [&](const std::string& name) {
    return state.catalog().HasPartition(table, name);
  };
  std::vector<std::string> names(partitions.begin(), partitions.end());
  if (names.empty() || partitions.contains("") || !std::ranges::all_of(names, is_directory)) {
    SKEP_ASSIGN_OR_RETURN(duties::TableFacts facts, duties::ReadTableFacts(state, table, ""));
    names = std::move(facts.partitions);
  }
  for (const std::string& name : names) {
    SKEP_ASSIGN_OR_RETURN(scan.partitions.emplace_back(),
                          state.files().RecordOf(info.row.id, name));
  }
  return absl::OkStatus();
}

absl::Status ReadGuard::CheckWriteIds(const WriteIdSnapshot& write_ids) {
  const TableName& table = write_ids.table;
  Scan scan;
  std::set<TxnId> readers;
  bool only_changes = false;
  SKEP_RETURN_IF_ERROR(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
    std::set<std::string> partitions;
    for (const LockRow& lock : ReadLocksOn(state, table)) {
      partitions.insert(lock.resource.partition);
      readers.insert(lock.txn);
    }
    const auto changes = [&](TxnId txn) { return ChangesRowsOf(state, txn, table); };
    only_changes = !readers.empty() && std::ranges::all_of(readers, changes);
    return Resolve(state, table, partitions, scan);
  }));
  SKEP_RETURN_IF_ERROR(CheckTrinoReadsDefinition(scan.now.table));
  scan.write_ids = write_ids;
  // A write may have committed since the lock was checked.
  if (only_changes) SKEP_RETURN_IF_ERROR(CheckTrinoCanDelete(scan));
  SKEP_RETURN_IF_ERROR(Check(std::move(scan)));
  return backend_.Run([&](state::State& state, state::Now, state::Unit&) {
    std::erase_if(sent_, [&](const auto& entry) { return !state.OwnerOf(entry.first.first); });
    const auto shared = std::make_shared<const WriteIdSnapshot>(write_ids);
    for (const TxnId txn : readers) sent_.try_emplace({txn, table}, shared);
    return absl::OkStatus();
  });
}

absl::Status ReadGuard::CheckLock(TxnId txn,
                                  const TableName& table,
                                  const std::set<std::string>& partitions,
                                  Reader reader) {
  Scan scan{.reader = reader};
  std::shared_ptr<const WriteIdSnapshot> sent;
  bool changes_rows = false;
  SKEP_RETURN_IF_ERROR(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
    changes_rows = ChangesRowsOf(state, txn, table);
    if (const auto found = sent_.find({txn, table}); found != sent_.end()) sent = found->second;
    Resolve(state, table, partitions, scan).IgnoreError();  // any name can be locked
    return absl::OkStatus();
  }));
  SKEP_RETURN_IF_ERROR(CheckUpgraded(scan.now.table, "let an engine read"));
  if (reader == Reader::kHive) return Check(std::move(scan));
  SKEP_RETURN_IF_ERROR(CheckTrinoReadsDefinition(scan.now.table));
  if (changes_rows) SKEP_RETURN_IF_ERROR(CheckTrinoCanDelete(scan));
  // The remembered list may have gone to another query, or be lost in a restart.
  SKEP_RETURN_IF_ERROR(Check(scan));
  if (sent == nullptr || sent->ids == scan.write_ids.ids) return absl::OkStatus();
  scan.write_ids = *sent;
  return Check(std::move(scan));
}

absl::Status ReadGuard::CheckTrinoCanDelete(const Scan& scan) {
  const TableRow& table = scan.now.table;
  if (!HasRowIds(table.kind) || table.schema.bucketing.bucketed()) return absl::OkStatus();
  WriteIdSnapshot ids = scan.write_ids;
  const acid::Visibility visibility = duties::VisibilityOf(table, scan.now.txns);
  const auto check = [&](size_t i) -> absl::Status {
    const std::string& partition = scan.partitions[i].partition;
    const std::string dir = PartitionDirectory(table.location, partition);
    SKEP_ASSIGN_OR_RETURN(const std::string file,
                          table::FindFileOfOtherBucket(fs_, dir, scan.write_ids, visibility));
    if (file.empty()) return absl::OkStatus();
    return MakeError(
        ErrorReason::kOperationNotAllowed,
        fmt::format("Trino cannot change the rows of {0}: it would lose the deletes for {1}; use "
                    "`skepctl sql`, or first run `skepctl compact {2} --type rebalance --buckets 1 "
                    "--wait`",
                    ObjectName(table.name, partition),
                    Printable(file),
                    ShellWord(table.name, partition)),
        {{"table", table.name.ToString()}, {"operation", "write"}});
  };
  return ParallelFor(fs::RequestLimit(table.location), scan.partitions.size(), check);
}

absl::Status ReadGuard::CheckGranted(LockId lock) {
  std::vector<Scan> scans;
  SKEP_RETURN_IF_ERROR(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
    std::map<TableName, std::set<std::string>> reads;
    for (const LockRow& row : state.Locks({.after = lock, .after_component = 0, .limit = 1})) {
      if (row.kind == LockKind::kSharedRead)
        reads[{row.resource.database, row.resource.table}].insert(row.resource.partition);
    }
    for (const auto& [table, locked] : reads) {
      const std::set<std::string> partitions = InterruptedAmong(state, table, locked);
      if (partitions.empty()) continue;
      SKEP_RETURN_IF_ERROR(Resolve(state, table, partitions, scans.emplace_back()));
    }
    return absl::OkStatus();
  }));
  for (Scan& scan : scans) SKEP_RETURN_IF_ERROR(Check(std::move(scan)));
  return absl::OkStatus();
}

void ReadGuard::NotePassed(const Scan& scan, const std::string& partition, MonoTime began) {
  const MonoTime now = clock_.MonoNow();
  const absl::MutexLock lock(&mutex_);
  Passed& passed = passed_[scan.now.table.id];
  if (passed.write_ids != scan.write_ids.ids) return;
  passed.partitions.insert(partition);
  passed.until = std::max(passed.until, now + kHoldFactor * (now - began));
}

absl::Status ReadGuard::Check(Scan scan) {
  const TableRow& table = scan.now.table;
  const ValidIds& ids = scan.write_ids.ids;
  // An open write can add a batch to a partition without changing the write ids.
  const bool remembers = fs::IsUri(table.location) && ids.open.empty();
  const MonoTime began = clock_.MonoNow();
  if (remembers) {
    const absl::MutexLock lock(&mutex_);
    if (passed_.size() > kMaxRememberedTables) passed_.clear();
    Passed& passed = passed_[table.id];
    if (passed.write_ids != ids || began >= std::min(passed.until, passed.since + kMaxHold))
      passed = {.write_ids = ids, .since = began};
    std::erase_if(scan.partitions, [&](const FileRecord& one) {
      return passed.partitions.contains(one.partition) && !scan.damaged.contains(one.partition) &&
             !scan.now.interrupted.contains(one.partition);
    });
  }
  const acid::Visibility visibility = duties::VisibilityOf(table, scan.now.txns);
  std::vector<std::optional<table::TrinoMisread>> found(scan.partitions.size());
  const TaskRunner runner{
      .threads = std::min(found.size() / kPartitionsPerThread + 1,
                          fs::IsUri(table.location) ? kListingThreads : AvailableCores()),
      .poll = [] { return absl::OkStatus(); }};
  SKEP_RETURN_IF_ERROR(runner.Run(found.size(), [&](const Task& task) -> absl::Status {
    const FileRecord& record = scan.partitions[task.index];
    const std::string& partition = record.partition;
    SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, ListAndVerify(scan.now, record));
    if (scan.reader == Reader::kHive) return absl::OkStatus();
    const std::string dir = PartitionDirectory(table.location, partition);
    SKEP_ASSIGN_OR_RETURN(found[task.index],
                          PrepareForTrino(fs_, dir, listing, scan.write_ids, visibility));
    if (remembers && !found[task.index]) NotePassed(scan, partition, began);
    return absl::OkStatus();
  }));

  absl::Status refusal;
  for (size_t i = 0; i < found.size(); ++i) {
    if (found[i]) refusal.Update(Refuse(table, scan.partitions[i].partition, *found[i]));
  }
  return refusal;
}

absl::Status ReadGuard::Refuse(const TableRow& table,
                               const std::string& partition,
                               const table::TrinoMisread& misread) {
  const std::string advice = misread.waits_for == 0
                                 ? RequestCompaction(table, partition, misread.cause)
                                 : fmt::format(
                                       "run the query again after write id {} has ended (see "
                                       "`skepctl show transactions`)",
                                       misread.waits_for);
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("{} cannot be read through the metastore endpoint now: {}; {}",
                               ObjectName(table.name, partition),
                               misread.cause,
                               advice),
                   {{"table", table.name.ToString()}, {"operation", "read"}});
}

absl::StatusOr<acid::Listing> ReadGuard::ListAndVerify(const state::TableView& now,
                                                       const FileRecord& record) {
  absl::StatusOr<duties::PartitionAudit> audit =
      duties::AuditPartition(fs_, now, record, duties::AuditMode::kVerify);
  if (!audit.ok()) {
    // The engine may be able to read what the daemon cannot.
    const auto listing =
        table::ListDirectory(fs_, PartitionDirectory(now.table.location, record.partition));
    if (absl::IsNotFound(listing.status())) return acid::Listing();
    SKEP_RETURN_IF_ERROR(listing.status());
    audit = duties::PartitionAudit{.listing = *listing,
                                   .may_be_foreign = duties::MayBeForeign(now, *listing)};
  }
  if (audit->may_be_foreign) {
    SKEP_RETURN_IF_ERROR(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
      return duties::SuspendIfAhead(state, now.table, record.partition, audit->listing);
    }));
  }
  if (!audit->problems.empty()) {
    // After a cleaning, `record` may be out of date. The call then fails without raising an alert,
    // and Trino repeats it. Its damaged files are known, or cleared by now.
    SKEP_RETURN_IF_ERROR(backend_.Run([&](state::State& state, state::Now time, state::Unit& unit) {
      const absl::StatusOr<state::TableView> later = state.catalog().View(now.table.id);
      if (later.ok() && later->table.cleaned_seq <= now.write_ids.seq && record.damaged.empty())
        state.files().UpdateRecord(audit->update, time, unit);
      return later.status();
    }));
    SKEP_RETURN_IF_ERROR(audit->update.damage.value_or(absl::OkStatus()));
  }
  return std::move(audit->listing);
}

// The server acts for itself here, as the initiator does, so the reader needs no role for it.
std::string ReadGuard::RequestCompaction(const TableRow& table,
                                         const std::string& partition,
                                         const std::string& cause) {
  CompactionId id;
  const absl::Status status =
      backend_.Run([&](state::State& state, state::Now now, state::Unit& unit) -> absl::Status {
        state::ListCompactions history;
        history.table = table.name;
        history.partition = partition;
        history.limit = INT32_MAX;
        const std::vector<CompactionRow> rows = state.compactions().List(history);
        const bool under_way = std::ranges::any_of(rows, [](const CompactionRow& row) {
          return row.state == CompactionState::kInitiated || row.state == CompactionState::kWorking;
        });
        SKEP_ASSIGN_OR_RETURN(const state::TableView view, state.catalog().View(table.id));
        const auto damaged = state.files().DamagedPartitions(table.id);
        const auto obstacle =
            duties::FindObstacle(table, partition, rows, {}, now.wall, damaged, view.database);
        if (obstacle && !under_way) return absl::FailedPreconditionError(obstacle->reason);
        SKEP_ASSIGN_OR_RETURN(const state::EnqueuedCompaction queued,
                              state.compactions().Enqueue({.table = table.name,
                                                           .partition = partition,
                                                           .type = CompactionType::kMajor,
                                                           .initiator = "metastore endpoint",
                                                           .reason = cause},
                                                          now,
                                                          unit));
        id = queued.id;
        return absl::OkStatus();
      });
  if (status.ok()) {
    return fmt::format("run the query again after compaction {} (see `skepctl show compactions`)",
                       id.value());
  }
  return fmt::format("no compaction was queued ({}), so run `skepctl compact {} --type major`",
                     MessageOf(status),
                     ShellWord(table.name, partition));
}

}  // namespace skep::thrift
