#include "server/engine/scan_planner.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "proto/wire/history_wire.h"
#include "proto/wire/table_wire.h"
#include "server/duties/checks/foreign_directories.h"
#include "server/engine/scan_files.h"
#include "server/rpc/methods/history_methods.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/format/avro/table_schema.h"
#include "storage/fs/location.h"
#include "storage/table/open_partition.h"
#include "storage/table/record/change_planner.h"
#include "storage/table/scan_options.h"
#include "storage/table/source_errors.h"
#include "storage/trash/past_scan.h"

namespace skep::rpc {
namespace {

constexpr ParallelLimit kLocalPlans{.threads = kFileWork.threads, .min_count = 50};

class ScanPlanner {
 public:
  ScanPlanner(const EngineCall& call, const v1::PlanScanRequest& request)
      : call_(call), request_(request), fs_(call.dependencies.fs) {}

  absl::StatusOr<v1::PlanScanResponse> Run() {
    SKEP_ASSIGN_OR_RETURN(wanted_, wire::FromProto(request_.columns(), "columns"));
    SKEP_RETURN_IF_ERROR(call_.InLoop(std::bind_front(&ScanPlanner::FindTable, this)));
    SKEP_ASSIGN_OR_RETURN(options_, table::ScanOptionsFor(table_));
    trash_.emplace(fs_, table_.location, table_.schema.partition_columns.size());
    describer_.emplace(past_ ? *trash_ : fs_, table_, wanted_, options_.time_defaults);
    std::vector<FileGroups> groups(request_.partitions_size());
    const auto plan = [&](size_t i) {
      const std::string& partition = request_.partitions(static_cast<int>(i));
      return past_ ? PlanPast(partition, groups[i]) : PlanCurrent(partition, groups[i]);
    };
    SKEP_RETURN_IF_ERROR(ParallelFor(
        fs::IsUri(table_.location) ? kRemoteFileWork : kLocalPlans, groups.size(), plan));
    SKEP_RETURN_IF_ERROR(call_.CheckOpen());  // so the cleaner has left the listings alone

    v1::PlanScanResponse response;
    for (FileGroups& of_partition : groups) {
      for (v1::FileGroup& group : of_partition) *response.add_groups() = std::move(group);
    }
    describer_->AddLayouts(response);
    response.mutable_properties()->insert(table_.properties.begin(), table_.properties.end());
    wire::ToProto(table_.schema.columns, response.mutable_columns());
    if (table_.format == FileFormat::kAvro && format::HasOwnAvroSchema(table_.properties)) {
      SKEP_ASSIGN_OR_RETURN(const auto schema,
                            format::LoadAvroSchema(fs_, table_.properties, table_.location));
      response.set_avro_schema(schema.json);
    }
    return response;
  }

 private:
  absl::Status Outdated(const std::string& how) const {
    return MakeError(ErrorReason::kSnapshotTooOld,
                     fmt::format("{} {}; load the table again", call_.table.ToString(), how),
                     {{"table", call_.table.ToString()}});
  }

  absl::Status FindTable(state::State& state, state::Now now, state::Unit& unit) {
    SKEP_ASSIGN_OR_RETURN(
        auto lists,
        state.ValidWriteIdsOf(
            {.txn = call_.txn, .tables = {call_.table}, .checks_files = true}, now, unit));
    write_ids_ = std::move(lists.tables.at(0));
    if (!request_.has_as_of())
      SKEP_RETURN_IF_ERROR(call_.CheckNotStale(LockKind::kSharedWrite, state, now, unit));
    SKEP_ASSIGN_OR_RETURN(const auto current,
                          state.catalog().GetTable(call_.table, call_.txn, now, unit));
    table_ = current.row;
    if (!IsTransactional(table_.kind))
      return wire::BadField("table", call_.table.ToString() + " is not transactional");
    if (request_.expected_table_id() != 0 && request_.expected_table_id() != table_.id.value())
      return Outdated("has been replaced by another table");
    SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, state.Snapshot(call_.txn, now, unit));
    visibility_ = {txns, table_.adopted_txn_bound, table_.adopted_aborted_txns};
    if (request_.has_as_of() || request_.has_changes_after())
      SKEP_RETURN_IF_ERROR(FindVersions(state, now, unit));
    return CheckColumns(current.row.schema.columns);
  }

  absl::Status FindVersions(state::State& state, state::Now now, state::Unit& unit) {
    const auto find = [&](const HistoryPoint& point) {
      return state.history().FindPast(call_.txn, call_.table, point, now, unit);
    };
    SKEP_ASSIGN_OR_RETURN(const HistoryPoint point, wire::FromProto(request_.as_of()));
    SKEP_ASSIGN_OR_RETURN(past_, find(point));
    table_ = past_->table;
    write_ids_ = {table_.name, table_.id, past_->seq, past_->write_ids};
    since_ = past_->time;
    if (!request_.has_changes_after()) return absl::OkStatus();
    const int64_t after = request_.changes_after();
    SKEP_RETURN_IF_ERROR(table::CheckChangesCanBeFollowed(
        call_.table,
        after,
        past_->version,
        [&](int64_t version) -> absl::StatusOr<std::vector<std::string>> {
          SKEP_ASSIGN_OR_RETURN(const PastState then, find(version));
          since_ = std::min(since_, then.time);
          return BreakingChangesSince(then);
        }));
    SKEP_ASSIGN_OR_RETURN(
        const VersionList list,
        state.history().Versions(
            call_.txn, call_.table, after + 1, past_->version - after, now, unit));
    SKEP_ASSIGN_OR_RETURN(changes_, table::ChangePlanner::Make(list.versions, write_ids_));
    return absl::OkStatus();
  }

  // A stream reads past versions with the columns that were appended or widened later.
  absl::Status CheckColumns(const std::vector<Column>& newest) const {
    const std::vector<Column>& own = table_.schema.columns;
    for (const Column& column : wanted_) {
      const Column* const found = FindColumn(own, column.name);
      const Column* const later = FindColumn(newest, column.name);
      const bool fits =
          found != nullptr
              ? found->type == column.type || format::HoldsAllValues(found->type, column.type)
              : later != nullptr && later - newest.data() >= std::ssize(own);
      if (fits) continue;
      return Outdated(
          fmt::format("has no column `{}` of the type {} in {}",
                      column.name,
                      column.type.ToString(),
                      past_ ? fmt::format("version {}", past_->version) : "this snapshot"));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> DirectoryOf(const std::string& partition) const {
    SKEP_RETURN_IF_ERROR(wire::PartitionFromProto(partition, "partitions").status());
    SKEP_RETURN_IF_ERROR(
        table::PartitionValuesOf(partition, table_.schema.partition_columns).status());
    return PartitionDirectory(table_.location, partition);
  }

  absl::Status PlanCurrent(const std::string& partition, FileGroups& groups) {
    SKEP_ASSIGN_OR_RETURN(const std::string dir, DirectoryOf(partition));
    table::ScanOptions options = options_;
    SKEP_RETURN_IF_ERROR(
        call_.InLoop([&](state::State& state, state::Now, state::Unit&) -> absl::Status {
          SKEP_ASSIGN_OR_RETURN(options.record, state.files().RecordOf(table_.id, partition));
          return absl::OkStatus();
        }));
    const table::OpenedPartition opened =
        table::OpenPartition(fs_, dir, write_ids_, visibility_, std::move(options));
    if (!opened.suspects.dirs.empty()) {
      SKEP_RETURN_IF_ERROR(call_.InLoop([&](state::State& state, state::Now, state::Unit&) {
        return duties::SuspendIfAhead(state, table_, partition, opened.suspects);
      }));
    }
    const auto& scan = opened.scan;
    if (trash::IsLossOfFiles(scan.status()) || table::IsDamage(scan.status())) {
      SKEP_RETURN_IF_ERROR(call_.CheckOpen());
      call_.dependencies.directories.AuditTable(
          {.table = call_.table, .partition = partition, .mode = duties::AuditMode::kOpen},
          [](const auto&) {});
    }
    SKEP_RETURN_IF_ERROR(table::WithRepair(scan.status(), table_.name, partition));
    return describer_->AddGroups(partition, (*scan)->pieces(), write_ids_, groups);
  }

  absl::StatusOr<table::PastDirectories> FindDirectories(const std::string& partition,
                                                         const std::string& dir) {
    const auto fetch = [&]() -> absl::StatusOr<PastRecord> {
      state::PastFiles files;
      SKEP_RETURN_IF_ERROR(call_.InLoop([&](state::State& state, state::Now, state::Unit&) {
        files = state.history().FilesSince(table_, partition, since_);
        return absl::OkStatus();
      }));
      const std::set<std::string> later = DecodePastFiles(*past_, files);
      return PastRecord{std::move(files.record), {later.begin(), later.end()}};
    };
    return table::PastDirectories::Find(
        fs_, *trash_, dir, fetch, write_ids_, visibility_, !past_->altered_seq.is_none());
  }

  absl::Status PlanPast(const std::string& partition, FileGroups& groups) {
    SKEP_ASSIGN_OR_RETURN(const std::string dir, DirectoryOf(partition));
    SKEP_ASSIGN_OR_RETURN(const auto directories, FindDirectories(partition, dir));
    const auto open = [&](const WriteIdSnapshot& ids, std::optional<acid::Selection> selection) {
      table::ScanOptions options = options_;
      options.selection = std::move(selection);
      return trash::OpenPastScan(*trash_, dir, directories, ids, std::move(options));
    };
    if (!changes_) {
      SKEP_ASSIGN_OR_RETURN(const auto scan, open(write_ids_, std::nullopt));
      return describer_->AddGroups(partition, scan->pieces(), write_ids_, groups);
    }
    SKEP_ASSIGN_OR_RETURN(const auto changes, changes_->Plan(*trash_, directories, open));
    for (const table::PlannedChange& change : changes) {
      const size_t first = groups.size();
      SKEP_RETURN_IF_ERROR(
          describer_->AddGroups(partition, change.pieces, change.write_ids, groups));
      for (size_t i = first; i < groups.size(); ++i) {
        wire::ToProto(change.version, groups[i].mutable_version());
        groups[i].set_deleted(change.deletes);
      }
    }
    return absl::OkStatus();
  }

  const EngineCall& call_;
  const v1::PlanScanRequest& request_;
  fs::FileSystem& fs_;
  std::vector<Column> wanted_;
  TableRow table_;
  WriteIdSnapshot write_ids_;
  acid::Visibility visibility_;
  table::ScanOptions options_;
  std::optional<PastState> past_;
  Timestamp since_{};  // of the oldest version that is read
  std::optional<table::ChangePlanner> changes_;
  std::optional<trash::TrashFileSystem> trash_;
  std::optional<ScanFileDescriber> describer_;
};

}  // namespace

absl::StatusOr<v1::PlanScanResponse> PlanScan(const EngineCall& call,
                                              const v1::PlanScanRequest& request) {
  SKEP_RETURN_IF_ERROR(
      wire::CheckCount("partitions", request.partitions_size(), 1, wire::kMaxPageSize));
  return ScanPlanner(call, request).Run();
}

}  // namespace skep::rpc
