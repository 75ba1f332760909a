#include "client/table/snapshot_scan.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "client/table/conditions.h"
#include "client/table/iceberg_table.h"
#include "client/table/listing_recorder.h"
#include "client/table/table_partitions.h"
#include "client/table/unfinished_writes.h"
#include "client/table/warehouse_check.h"
#include "storage/base/parallel.h"
#include "storage/base/quantities.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/orc/read/reader.h"
#include "storage/fs/location.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/remedy.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/foreign_logs.h"
#include "storage/table/inspect/skipped_files.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/open_partition.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/record/foreign_writes.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/scan_options.h"
#include "storage/table/source_errors.h"

namespace skep::client {
namespace {

absl::Status UnknownColumn(const TableInfo& table, const std::string& name) {
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("{0} has no column `{1}`; `skepctl describe {0}` lists its columns",
                               table.name.ToString(),
                               Printable(name)),
                   {{"field", "columns"}, {"column", name}, {"table", table.name.ToString()}});
}

int64_t NumberingOf(const TableInfo& table, CommitSeq snapshot) {
  if (Ownership(table).is_replica()) return 0;  // any round may bring a rebalance
  const int64_t rebalanced =
      ParseInt64(PropertyIgnoreCase(table.properties, kRebalancedProperty)).value_or(0);
  // The property can be newer than the snapshot, whose ids are then good for no other one.
  if (rebalanced > snapshot.value()) return -snapshot.value();
  // The time tells the table from one that has the same id on another server.
  return table.create_time.time_since_epoch().count() + rebalanced;
}

// The daemon leaves a view that it has emptied with nothing but the ids of its sources.
absl::Status CheckNotEmptied(const TableInfo& table) {
  const auto is_blank = [](const TableVersion& one) {
    return !one.id.is_none() && one.definition == 0 && one.high == 0 && one.own.empty();
  };
  if (!table.view || table.view->built_from.empty() ||
      !std::ranges::all_of(table.view->built_from, is_blank))
    return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("{0} was emptied, because skep.erase.within erases the deleted rows "
                               "of its tables; run ALTER MATERIALIZED VIEW {0} REBUILD",
                               table.name.ToString()),
                   {{"table", table.name.ToString()}, {"operation", "read"}});
}

bool RefusesForeignLogs(const TableInfo& table) {
  return table.kind == TableKind::kExternal && !IsTrue(table.properties, table::kIgnoreLogProperty);
}

bool IsForeignLog(const table::UnreadFile& file) {
  return std::ranges::count(table::kForeignLogs, fs::BaseName(file.path)) > 0;
}

// A log in a partition's own directory, or below it, shows when that is listed.
absl::Status CheckNoLogAbove(fs::FileSystem& fs,
                             const TableInfo& table,
                             const std::vector<StoredPartition>& partitions,
                             const std::function<bool(const std::string&)>& is_read) {
  table::ForeignLogFinder logs(fs);
  SKEP_RETURN_IF_ERROR(logs.CheckDirectory(table.location));
  for (const auto& [name, storage] : partitions) {
    if (!storage.location.empty() && is_read(name))
      SKEP_RETURN_IF_ERROR(logs.CheckFile(storage.location));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<SnapshotScan>> SnapshotScan::Open(
    std::shared_ptr<TransactionCore> core,
    fs::FileSystem& fs,
    const TableName& table,
    const SnapshotScanOptions& options) {
  std::unique_ptr<SnapshotScan> scan(new SnapshotScan(std::move(core), fs));
  scan->reports_to_ = scan->core_;
  SKEP_RETURN_IF_ERROR(scan->Prepare(table, options));
  return scan;
}

absl::StatusOr<std::unique_ptr<SnapshotScan>> SnapshotScan::OpenSplit(fs::FileSystem& fs,
                                                                      Split split,
                                                                      SnapshotScanOptions options) {
  std::unique_ptr<SnapshotScan> scan(new SnapshotScan(nullptr, fs));
  scan->past_files_ = std::move(split.past_files);
  if (split.is_past && scan->past_files_ == nullptr)
    scan->past_files_ = std::make_shared<trash::TrashFileSystem>(
        fs, split.table.location, split.table.schema.partition_columns.size());
  scan->table_ = std::move(split.table);
  scan->write_ids_ = std::move(split.write_ids);
  scan->numbering_ = split.numbering;
  scan->reports_to_ = std::move(split.planner);
  scan->planned_ = std::move(split.partitions);
  for (const Split::Partition& part : scan->planned_) scan->partitions_.push_back({part.name});
  options.columns = std::move(split.columns);
  options.where = std::move(split.where);
  SKEP_RETURN_IF_ERROR(scan->Configure(options));
  return scan;
}

absl::Status SnapshotScan::Prepare(const TableName& name, const SnapshotScanOptions& options) {
  if (options.as_of) {
    SKEP_ASSIGN_OR_RETURN(PastTable past, PastTable::Open(core_, fs_, name, *options.as_of));
    return PreparePast(std::move(past), options);
  }
  SKEP_ASSIGN_OR_RETURN(table_, core_->GetTable(name));
  SKEP_RETURN_IF_ERROR(RefuseToReadForeign(table_));
  SKEP_RETURN_IF_ERROR(CheckNotEmptied(table_));
  if (IsTransactional(table_.kind)) {
    // The first list of a table pins it: before anything of it is listed.
    SKEP_ASSIGN_OR_RETURN(write_ids_, core_->GetValidWriteIds(name));
    SKEP_ASSIGN_OR_RETURN(visibility_.txns, core_->GetTxnSnapshot());
    numbering_ = NumberingOf(table_, write_ids_.seq);
  } else {
    // No record of files would show that these are those of an older copy.
    SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs_, table_.root_marker));
  }
  visibility_.adopted_bound = table_.adopted_txn_bound;
  visibility_.adopted_aborted = table_.adopted_aborted_txns;

  scan_options_.check_alive = [core = core_] { return core->CheckLease(); };
  scan_options_.may_copy = options.may_copy || !core_->is_read_only();
  SKEP_RETURN_IF_ERROR(Configure(options));
  SystemClock clock;
  const auto is_read = [this](const std::string& one) { return MayMatch(one).value_or(true); };
  SKEP_RETURN_IF_ERROR(AwaitUnfinishedWrites(fs_, clock, table_, is_read));
  SKEP_RETURN_IF_ERROR(ChoosePartitions(options));
  SKEP_RETURN_IF_ERROR(CheckRootsOfPartitions(*core_, fs_, partitions_));
  if (RefusesForeignLogs(table_))
    SKEP_RETURN_IF_ERROR(CheckNoLogAbove(fs_, table_, partitions_, is_read));
  if (table_.stale_by.count() > 0) {
    scan_options_.warn(fmt::format(
        "{0} is as Hive had it {1} ago; restart the `skepctl replicate` that follows {2}",
        name.ToString(),
        FormatSpan(table_.stale_by),
        PropertyIgnoreCase(table_.properties, kFollowedMetastoreProperty)));
  }
  // Hive's newest partitions are no strays.
  if (!WantsStrays() || !options.partition.empty() || !Ownership(table_).may_read_by_listing())
    return absl::OkStatus();
  // Listing a large table would take longer than reading the partitions that a query names.
  constexpr size_t kManyPartitions = 1000;
  if (partitions_.size() > kManyPartitions && IsTransactional(table_.kind) &&
      !PartitionsNamedBy(table_.schema.partition_columns, where_).empty())
    return absl::OkStatus();
  std::vector<std::string> inside;
  for (const auto& [partition, storage] : partitions_) {
    inside.push_back(partition);
    if (storage.location.starts_with(table_.location + "/"))
      inside.push_back(storage.location.substr(table_.location.size() + 1));
    const std::string usual = PartitionDirectory(table_.location, partition);
    if (storage.location.empty() || !fs_.Stat(usual).ok()) continue;
    scan_options_.warn(Printable(usual + " is not read: the partition is at " + storage.location));
  }
  absl::Status foreign;
  const auto is_expected = [&](const std::string& parent, const auto& dir, bool is_dropped) {
    // Only the server knows whether the aborted writer had declared this partition.
    if (write_ids_.ids.IsAborted(dir.max_write_id) && !is_dropped && CanBeRepaired())
      foreign.Update(core_->ReportDamage(name, table::PathBelow(table_.location, parent), ""));
    return IsExpectedOutside(parent, dir, is_dropped);
  };
  SKEP_ASSIGN_OR_RETURN(
      const auto outside,
      table::FindFilesOutsidePartitions(fs_, table_.location, inside, is_expected));
  SKEP_RETURN_IF_ERROR(foreign);
  for (const table::UnreadFile& file : outside) WarnOf(file, "");
  return absl::OkStatus();
}

bool SnapshotScan::IsExpectedOutside(const std::string& parent,
                                     const acid::AcidDirName& dir,
                                     bool is_dropped) {
  if (is_dropped) {
    // Hive may finish a write in a partition that has been dropped or renamed since the promotion.
    if (!LeftOutWriteIds(table_).Contains(dir.max_write_id)) return true;
    const auto records =
        core_->GetFiles(write_ids_.table_id, {table::PathBelow(table_.location, parent)});
    return records.ok() && !records->empty() &&
           (records->front().unrecorded.Contains(dir.max_write_id) ||
            !table::FilesUnder(records->front().files, dir.name).empty());
  }
  if (!IsTransactional(table_.kind) || write_ids_.ids.IsValid(dir.max_write_id)) return false;
  if (dir.max_write_id > issued_) {
    const auto records = core_->GetFiles(write_ids_.table_id, {""});
    if (records.ok() && !records->empty()) issued_ = records->front().next_write_id.value() - 1;
  }
  return dir.max_write_id <= std::max(issued_, write_ids_.ids.high);
}

absl::Status SnapshotScan::PreparePast(PastTable past, const SnapshotScanOptions& options) {
  table_ = past.version().table;
  write_ids_ = past.version().write_ids;
  past_files_ = past.files();
  for (const std::string& name : past.version().partitions) partitions_.push_back({name});
  past_.emplace(std::move(past));
  SKEP_RETURN_IF_ERROR(Configure(options));
  return ChoosePartitions(options);
}

absl::Status SnapshotScan::Configure(const SnapshotScanOptions& options) {
  const std::vector<Column> known = AllColumns(table_.schema);
  for (const std::string& wanted : options.columns) {
    const Column* column = FindColumn(known, AsciiLower(wanted));
    if (column == nullptr) return UnknownColumn(table_, wanted);
    columns_.push_back(*column);
  }
  if (options.columns.empty() && !options.no_columns) columns_ = known;

  SKEP_ASSIGN_OR_RETURN(scan_options_, table::ScanOptionsFor(table_, std::move(scan_options_)));
  scan_options_.columns = NamesOfColumns(columns_);
  SKEP_ASSIGN_OR_RETURN(scan_options_.predicate, PredicateOf(options.where));
  if (scan_options_.predicate) {
    SKEP_RETURN_IF_ERROR(format::BoundPredicate::Bind(*scan_options_.predicate, known).status());
  }
  scan_options_.batch_rows = options.batch_rows;
  scan_options_.last_deletes = options.last_deletes;
  scan_options_.row_ids = options.row_ids;
  scan_options_.row_ids_as_runs = options.row_ids_as_runs;
  scan_options_.delete_memory = options.delete_memory;
  scan_options_.filter_rows = options.filter_rows;
  scan_options_.gather_rows = options.gather_rows;
  for (const format::KeyFilter& filter : options.key_filters) {
    const bool in_files = FindColumn(table_.schema.columns, filter.column) != nullptr;
    (in_files ? scan_options_.key_filters : partition_filters_).push_back(filter);
  }
  scan_options_.cache = options.cache;
  where_ = options.where;
  scan_options_.warn = options.warn;
  on_stray_ = options.on_stray;
  return absl::OkStatus();
}

absl::Status SnapshotScan::ChoosePartitions(const SnapshotScanOptions& options) {
  const std::vector<Column>& keys = table_.schema.partition_columns;
  const std::string wanted = NormalizePartitionName(options.partition, keys);
  const bool names_one = !wanted.empty() && table::PartitionValuesOf(wanted, keys).ok();
  const auto named = names_one ? std::vector{wanted} : PartitionsNamedBy(keys, where_);
  if (!past_) {
    SKEP_ASSIGN_OR_RETURN(partitions_, PartitionsToRead(*core_, fs_, table_, named));
  }
  if (options.partition.empty()) return absl::OkStatus();
  std::erase_if(partitions_, [&](const StoredPartition& partition) {
    return NormalizePartitionName(partition.name, keys) != wanted;
  });
  if (partitions_.empty()) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} has no partition \"{}\" in this snapshot",
                                 table_.name.ToString(),
                                 Printable(options.partition)),
                     {{"field", "partition"}, {"table", table_.name.ToString()}});
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> SnapshotScan::MayMatch(const std::string& partition) const {
  SKEP_ASSIGN_OR_RETURN(const auto values,
                        table::PartitionValuesOf(partition, table_.schema.partition_columns));
  for (const auto& [column, keys] : partition_filters_) {
    const auto value = std::ranges::find(values, column, [](auto& one) { return one.column.name; });
    SKEP_ASSIGN_OR_RETURN(const auto array, table::RepeatPartitionValue(*value, 1));
    format::RowSelection row = {0};
    keys->Narrow(*array, &row);
    if (row.empty()) return false;
  }
  // Those of a split were chosen by its conditions.
  return core_ == nullptr ? true : PartitionMayMatch(values, where_);
}

// The current partition, and as many as make `count` of the later ones that may match.
absl::StatusOr<std::vector<size_t>> SnapshotScan::NextMatching(size_t count) const {
  std::vector<size_t> indexes = {next_partition_};
  for (size_t i = next_partition_ + 1; i < partitions_.size() && indexes.size() < count; ++i) {
    SKEP_ASSIGN_OR_RETURN(const bool may_match, MayMatch(partitions_[i].name));
    if (may_match) indexes.push_back(i);
  }
  return indexes;
}

absl::Status SnapshotScan::FetchRecords() {
  constexpr size_t kPartitionsPerCall = 200;
  SKEP_ASSIGN_OR_RETURN(const std::vector<size_t> indexes, NextMatching(kPartitionsPerCall));
  if (IsTransactional(table_.kind)) {
    const auto names = Transformed(indexes, [this](size_t i) { return partitions_[i].name; });
    SKEP_ASSIGN_OR_RETURN(auto records, core_->GetFiles(write_ids_.table_id, names));
    std::ranges::move(records, std::back_inserter(records_));
  }
  if (records_.empty()) records_.resize(indexes.size());
  return absl::OkStatus();
}

absl::Status SnapshotScan::OpenAhead() {
  constexpr size_t kRemotePartitions = 25;
  if (records_.empty()) SKEP_RETURN_IF_ERROR(FetchRecords());
  const size_t count = fs::IsUri(table_.location) ? kRemotePartitions : 1;
  SKEP_ASSIGN_OR_RETURN(const auto indexes, NextMatching(std::min(count, records_.size())));
  opened_.resize(indexes.size());
  ParallelFor(fs::RequestLimit(table_.location), indexes.size(), [&](size_t i) {
    opened_[i] = OpenPartition(partitions_[indexes[i]], std::move(records_[i]));
    return opened_[i].status();
  }).IgnoreError();  // each is reported in its turn
  records_.erase(records_.begin(), records_.begin() + std::ssize(indexes));
  return absl::OkStatus();
}

absl::Status SnapshotScan::StartPartition() {
  const std::string& name = current().name;
  SKEP_ASSIGN_OR_RETURN(const bool may_match, MayMatch(name));
  if (!may_match) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(scan_options_.partition,
                        table::PartitionValuesOf(name, table_.schema.partition_columns));
  if (core_ == nullptr) {
    SKEP_ASSIGN_OR_RETURN(
        scan_,
        table::Scan::OpenPieces(
            files(), std::move(planned_[next_partition_].pieces), write_ids_, scan_options_));
    return absl::OkStatus();
  }
  if (past_) {
    SKEP_ASSIGN_OR_RETURN(const auto directories, past_->DirectoriesOf(name));
    SKEP_ASSIGN_OR_RETURN(scan_, past_->OpenScan(directories, write_ids_, scan_options_));
    return absl::OkStatus();
  }
  if (opened_.empty()) SKEP_RETURN_IF_ERROR(OpenAhead());
  absl::StatusOr<OpenedPartition> opened = std::move(opened_.front());
  opened_.pop_front();
  if (!opened.ok()) {
    // The caller may try this partition again.
    opened_.clear();
    records_.clear();
    return opened.status();
  }
  scan_ = std::move(opened->scan);
  opened_files_ = std::move(opened->files);
  for (const table::UnreadFile& file : opened->unread) WarnOf(file, name);
  return absl::OkStatus();
}

absl::Status SnapshotScan::ReportSuspects(const std::string& partition,
                                          WriteId next,
                                          const acid::Listing& suspects) const {
  const auto is_issued = [&](const acid::AcidDir& dir) {
    return dir.name.max_write_id < next.value();
  };
  if (!partition.empty() && !next.is_none() && std::ranges::any_of(suspects.dirs, is_issued))
    SKEP_RETURN_IF_ERROR(core_->ReportDamage(table_.name, partition, ""));
  if (table::FindUnissued(suspects, next) == nullptr) return absl::OkStatus();
  // It is usually a concurrent writer's, and this call costs the server less than a report.
  SKEP_ASSIGN_OR_RETURN(const auto later, core_->GetFiles(write_ids_.table_id, {partition}));
  next = later.empty() ? WriteId() : later.front().next_write_id;
  const acid::AcidDirName* const found = table::FindUnissued(suspects, next);
  if (found == nullptr) return absl::OkStatus();
  core_->ReportDamage(table_.name, partition, "").IgnoreError();
  return table::AheadOfStore(table_, partition, found->name, table::DescribeUnissued(*found, next));
}

bool SnapshotScan::CanBeRepaired() const {
  return past_files_ == nullptr && !table_.temporary && Ownership(table_).may_clean();
}

absl::Status SnapshotScan::ReportIfDamaged(const absl::Status& status,
                                           const std::string& partition) const {
  if (!table::IsDamage(status) || !CanBeRepaired()) return status;
  if (const auto core = reports_to_.lock()) {
    const std::string path = MetadataOf(status)["path"];
    const bool has_suspect = ReasonOf(status) != ErrorReason::kMalformedDirectory &&
                             HasPathPrefix(path, table_.location);
    core->ReportDamage(
            table_.name, partition, has_suspect ? table::PathBelow(table_.location, path) : "")
        .IgnoreError();
  }
  return table::WithRepair(status, table_.name, partition);
}

void SnapshotScan::WarnOf(const table::UnreadFile& file, const std::string& partition) const {
  if (on_stray_) return on_stray_(file);
  if (IsForeignLog(file) && !IsTransactional(table_.kind)) return;  // the table ignores it
  if (!CanBeRepaired() || IsForeignLog(file)) return scan_options_.warn(file.ToString());
  scan_options_.warn(fmt::format("{}. `{} --strays` takes it out of the table",
                                 file.ToString(),
                                 RepairCommand(table_.name, partition)));
}

absl::StatusOr<SnapshotScan::OpenedPartition> SnapshotScan::OpenPartition(
    const StoredPartition& partition, std::optional<FileRecord> record) const {
  const std::string& name = partition.name;
  const std::string dir = PartitionDirectory(table_.location, name, partition.storage);
  table::ScanOptions options = scan_options_;
  if (partition.storage != PartitionStorage()) {
    SKEP_ASSIGN_OR_RETURN(
        options, table::ScanOptionsFor(AsStoredIn(table_, partition.storage), scan_options_));
  }
  SKEP_ASSIGN_OR_RETURN(options.partition,
                        table::PartitionValuesOf(name, table_.schema.partition_columns));
  const WriteId next = record ? record->next_write_id : WriteId();
  options.record = std::move(record);
  auto recorder = std::make_unique<ListingRecorder>(fs_);
  auto [scan, suspects] =
      table::OpenPartition(*recorder, dir, write_ids_, visibility_, std::move(options));
  if (absl::Status foreign = ReportSuspects(name, next, suspects); !foreign.ok()) scan = foreign;
  // The server may not have noticed yet that the root is gone.
  if (!scan.ok()) SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs_, table_.root_marker));
  if (!partition.storage.location.empty() && !scan.ok() &&
      absl::IsNotFound(fs_.Stat(dir).status())) {
    return table::MalformedError(dir,
                                 "is the location of " + ObjectName(table_.name, name) +
                                     ", but no directory; put it back, or change it with "
                                     "SetPartitions");
  }
  SKEP_RETURN_IF_ERROR(scan.status());
  recorder->Replay();
  OpenedPartition opened{std::move(recorder), *std::move(scan)};
  const bool warns = WantsStrays() && Ownership(table_).may_read_by_listing();
  if (!warns && !RefusesForeignLogs(table_)) return opened;
  SKEP_ASSIGN_OR_RETURN(
      auto unread,
      table::FindSkippedFiles(
          *opened.files, dir, opened.scan->selection(), write_ids_, visibility_, table_.kind));
  const auto log = std::ranges::find_if(unread, IsForeignLog);
  if (log != unread.end() && RefusesForeignLogs(table_)) return table::ForeignLogError(log->path);
  if (warns) opened.unread = std::move(unread);
  return opened;
}

absl::StatusOr<std::optional<SnapshotBatch>> SnapshotScan::Next() {
  while (true) {
    if (scan_ == nullptr) {
      if (next_partition_ == partitions_.size()) return std::nullopt;
      SKEP_RETURN_IF_ERROR(ReportIfDamaged(StartPartition(), current().name));
      if (scan_ == nullptr) ++next_partition_;
      continue;
    }
    auto batch = scan_->Next();
    if (!batch.ok()) return ReportIfDamaged(batch.status(), current().name);
    if (*batch != nullptr) return SnapshotBatch{*std::move(batch), current().name};
    scan_.reset();
    ++next_partition_;
  }
}

absl::Status SnapshotScan::ForEachPartition(
    const std::function<absl::Status(const std::string&, const table::Scan&)>& visit) {
  for (; next_partition_ < partitions_.size(); ++next_partition_) {
    SKEP_RETURN_IF_ERROR(ReportIfDamaged(StartPartition(), current().name));
    const std::unique_ptr<table::Scan> scan = std::move(scan_);
    if (scan != nullptr) SKEP_RETURN_IF_ERROR(visit(current().name, *scan));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Split>> SnapshotScan::PlanSplits(int64_t split_bytes,
                                                            int64_t min_row_bytes) {
  Split empty{.table = table_,
              .write_ids = write_ids_,
              .where = where_,
              .is_past = past_.has_value(),
              .past_files = past_files_,
              .numbering = numbering_,
              .planner = core_};
  for (const Column& column : columns_) empty.columns.push_back(column.name);
  // A split reads all of its files alike.
  std::map<std::pair<std::optional<FileFormat>, Properties>, SplitPacker> packers;
  SKEP_RETURN_IF_ERROR(ForEachPartition([&](const std::string& name, const table::Scan& scan) {
    const PartitionStorage& storage = current().storage;
    auto packer = packers.find({storage.format, storage.properties});
    if (packer == packers.end()) {
      empty.table = AsStoredIn(table_, storage);
      packer =
          packers
              .try_emplace(
                  {storage.format, storage.properties}, files(), empty, split_bytes, min_row_bytes)
              .first;
    }
    return packer->second.Add(name, scan.pieces());
  }));
  std::vector<Split> splits;
  for (auto& [how, packer] : packers)
    std::ranges::move(packer.Finish(), std::back_inserter(splits));
  return splits;
}

}  // namespace skep::client
