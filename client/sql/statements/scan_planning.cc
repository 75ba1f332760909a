#include "client/sql/statements/scan_planning.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "client/sql/statements/partition_pruning.h"
#include "client/sql/statements/statistics.h"
#include "client/table/conditions.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/transformed.h"
#include "storage/fs/caching_file_system.h"
#include "storage/fs/location.h"

namespace skep::sql {
namespace {

// Small enough to keep all threads busy, large enough that loading its deletes does not matter.
constexpr int64_t kSplitBytes = 6 << 20;
constexpr int64_t kMinRowBytes = 32;  // for rows that compress to almost nothing

// Ignores deletes. Only the files of full-ACID tables have been opened.
int64_t EstimateRows(const table::ScanPiece& piece) {
  constexpr int64_t kBytesPerRow = 50;
  if (piece.rows) return piece.rows->end - piece.rows->begin;
  if (piece.file.tail != nullptr) return static_cast<int64_t>(piece.file.tail->rows);
  return piece.file_size.value_or(0) / kBytesPerRow + 1;
}

// Whether many versions delete rows of the same files. To decode such a file once then costs
// less than to look up the rows of each version.
bool RereadsFiles(const std::vector<client::Split>& splits) {
  constexpr int64_t kRowsPerLookup = 20'000, kMostRows = 1 << 20;
  std::map<std::string_view, int64_t> lookups;
  int64_t saved_rows = 0;
  for (const client::Split& split : splits) {
    if (split.partitions[0].pieces.empty()) continue;
    const table::ScanPiece& piece = split.partitions[0].pieces[0];
    if (piece.victims == nullptr) continue;
    const auto rows = static_cast<int64_t>(piece.file.tail->rows);
    const orc::RowRange range = piece.rows.value_or(orc::RowRange{0, rows});
    if (range.end - range.begin > kMostRows) return false;
    if (range.begin > 0) continue;
    const int64_t earlier = lookups[piece.file.path]++;
    if (earlier > 0) saved_rows += std::min(rows, kRowsPerLookup) - (earlier == 1 ? rows : 0);
  }
  return saved_rows > 0;
}

bool ReadsCurrentFiles(const TableScan& scan) {
  return IsTransactional(scan.table.kind) && !scan.table.temporary && !scan.as_of && !scan.changes;
}

absl::Status PrepareToRead(Context& context, const std::deque<TableScan>& scans) {
  std::map<std::shared_ptr<client::TransactionCore>, std::vector<TableName>> tables;
  for (const TableScan& scan : scans) {
    if (!ReadsCurrentFiles(scan) || !scan.needs_rows) continue;
    SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(scan.table));
    tables[core].push_back(scan.table.name);
  }
  for (const auto& [core, names] : tables) SKEP_RETURN_IF_ERROR(core->PrepareToRead(names));
  return absl::OkStatus();
}

// Plans one scan in three steps. The second may run on another thread.
class ScanPlanner {
 public:
  ScanPlanner(Context& context, TableScan& scan) : context_(context), scan_(scan) {}

  absl::Status Open() {
    fs::FileSystem& fs = context_.environment.fs;
    SKEP_ASSIGN_OR_RETURN(const auto core, context_.CoreOf(scan_.table));
    if (scan_.changes) {
      const auto time_text = std::bind_front(&Context::LocalTimeText, &context_);
      SKEP_ASSIGN_OR_RETURN(
          scan_.splits,
          client::PlanChanges(
              core, fs, scan_.table, *scan_.changes, {scan_.where, kSplitBytes, time_text}));
      return PruneSplits();
    }
    // The files of an external table may change, and those of the past may move.
    if (fs::IsUri(scan_.table.location) && IsTransactional(scan_.table.kind) && !scan_.as_of)
      scan_.files = std::make_shared<fs::CachingFileSystem>(fs);
    const Warnings warn([this](const std::string& message) { warnings_.push_back(message); });
    SKEP_ASSIGN_OR_RETURN(
        snapshot_,
        client::SnapshotScan::Open(core,
                                   scan_.files != nullptr ? *scan_.files : fs,
                                   scan_.table.name,
                                   {.where = scan_.where,
                                    .warn = warn,
                                    .cache = scan_.files == nullptr && ReadsCurrentFiles(scan_)
                                                 ? context_.settings.memory.cache()
                                                 : nullptr,
                                    .as_of = scan_.as_of}));
    if (!scan_.needs_rows) snapshot_.reset();
    SKEP_RETURN_IF_ERROR(PrunePartitions());
    return scan_.files != nullptr || ReadsCurrentFiles(scan_) ? absl::OkStatus() : ListFiles();
  }

  absl::Status ListFiles() {
    if (const auto snapshot = std::move(snapshot_)) {
      SKEP_ASSIGN_OR_RETURN(scan_.splits, snapshot->PlanSplits(kSplitBytes, kMinRowBytes));
    }
    return absl::OkStatus();
  }

  absl::Status Finish() {
    for (const std::string& warning : warnings_) context_.environment.warn(warning);
    if (IsTransactional(scan_.table.kind) && !scan_.table.temporary &&
        (!scan_.changes || RereadsFiles(scan_.splits)))
      scan_.cache = context_.settings.memory.cache();
    if (scan_.cache != nullptr) scan_.cache->BeginStatement();
    std::set<std::string> partitions;
    for (client::Split& split : scan_.splits) {
      for (auto& [name, pieces] : split.partitions) {
        partitions.insert(name);
        std::erase_if(pieces, [this](const table::ScanPiece& piece) {
          // The base of originals alone has a negative id in its name, but rows of write id 0.
          const int64_t last = piece.file.dir ? piece.file.dir->max_write_id : 0;
          return std::max<int64_t>(last, 0) < scan_.min_write_id;
        });
        for (const table::ScanPiece& piece : pieces) scan_.unfiltered_rows += EstimateRows(piece);
      }
    }
    scan_.partitions.assign(partitions.begin(), partitions.end());
    scan_.estimated_rows = scan_.unfiltered_rows;
    return scan_.as_of || scan_.changes ? absl::OkStatus() : ApplyStatistics();
  }

 private:
  absl::Status PrunePartitions() {
    // A lookup in one partition does not pay for a second query.
    if (snapshot_ == nullptr || scan_.partition_queries.empty() ||
        client::PartitionsNamedBy(scan_.table.schema.partition_columns, scan_.where).size() == 1)
      return absl::OkStatus();
    std::vector<StoredPartition>& all = snapshot_->partitions();
    SKEP_ASSIGN_OR_RETURN(const auto chosen, Choose(Transformed(all, &StoredPartition::name)));
    std::erase_if(all, [&](const StoredPartition& one) { return !chosen.contains(one.name); });
    return absl::OkStatus();
  }

  absl::Status PruneSplits() {
    std::vector<std::string> names;
    for (const client::Split& split : scan_.splits) {
      for (const auto& [name, pieces] : split.partitions) names.push_back(name);
    }
    SKEP_ASSIGN_OR_RETURN(const auto chosen, Choose(std::move(names)));
    const auto is_chosen = [&](const client::Split::Partition& one) {
      return chosen.contains(one.name);
    };
    std::erase_if(scan_.splits, [&](const client::Split& one) {
      return std::ranges::none_of(one.partitions, is_chosen);
    });
    return absl::OkStatus();
  }

  absl::StatusOr<std::set<std::string>> Choose(std::vector<std::string> names) const {
    return ChoosePartitions(
        context_.engine, scan_.table, scan_.partition_queries, std::move(names));
  }

  absl::Status ApplyStatistics() {
    SKEP_ASSIGN_OR_RETURN(const std::optional<Statistics> statistics,
                          LoadStatistics(context_, scan_.table));
    if (!statistics || !statistics->valid || scan_.min_write_id != 0) return absl::OkStatus();
    scan_.has_statistics = true;
    scan_.unfiltered_rows = statistics->rows;
    scan_.estimated_rows = statistics->EstimateRows(scan_.where);
    return absl::OkStatus();
  }

  Context& context_;
  TableScan& scan_;
  std::unique_ptr<client::SnapshotScan> snapshot_;  // until its files are listed
  std::vector<std::string> warnings_;
};

}  // namespace

absl::Status PlanScans(Context& context, std::deque<TableScan>& scans) {
  std::deque<ScanPlanner> planners;
  bool remote = false;
  SKEP_RETURN_IF_ERROR(PrepareToRead(context, scans));
  for (TableScan& scan : scans) {
    SKEP_RETURN_IF_ERROR(planners.emplace_back(context, scan).Open());
    remote |= scan.files != nullptr;
  }
  const auto list = [&](size_t i) { return planners[i].ListFiles(); };
  // Even a local table waits for the server's record of its files.
  constexpr size_t kScansPerThread = 2, kMostThreads = 4;
  const ParallelLimit local{std::min(planners.size() / kScansPerThread, kMostThreads)};
  SKEP_RETURN_IF_ERROR(ParallelFor(remote ? kRemoteRequests : local, planners.size(), list));
  for (ScanPlanner& planner : planners) SKEP_RETURN_IF_ERROR(planner.Finish());
  return absl::OkStatus();
}

void AddDirectoriesRead(Context& context, const Plan& plan, std::vector<std::string>& directories) {
  for (const TableScan& scan : plan.scans) {
    if (scan.table.temporary && IsTransactional(scan.table.kind)) {
      const auto& sources = context.transactions.temporary().SourcesOf(scan.table.id);
      directories.insert(directories.end(), sources.begin(), sources.end());
      continue;
    }
    directories.push_back(scan.table.location);
    for (const client::Split& split : scan.splits) {
      for (const auto& [name, pieces] : split.partitions) {
        if (pieces.empty()) continue;
        directories.push_back(pieces[0].file.dir ? PartitionDirectory(scan.table.location, name)
                                                 : fs::ParentPath(pieces[0].file.path));
      }
    }
  }
}

void NoteSources(Context& context, const Plan& plan, const client::TableInfo& target) {
  if (!target.temporary) return;
  std::vector<std::string> read;
  AddDirectoriesRead(context, plan, read);
  context.transactions.temporary().SourcesOf(target.id).insert(read.begin(), read.end());
}

}  // namespace skep::sql
