#include "client/table/find_rows.h"

#include <algorithm>

#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/row_filter.h"
#include "storage/table/rows/row_positions.h"

namespace skep::client {
namespace {

using NumberedIds = WantedRows::mapped_type;
constexpr auto kIdOf = &NumberedIds::value_type::first;

absl::Status AddMatches(fs::FileSystem& fs, Split split, const NumberedIds& ids, FoundRows& found) {
  const SnapshotScanOptions options{.last_deletes = std::make_shared<table::LoadedDeletes>(),
                                    .no_columns = true};
  SKEP_ASSIGN_OR_RETURN(const auto scan, SnapshotScan::OpenSplit(fs, std::move(split), options));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<SnapshotBatch> next, scan->Next());
    if (!next) return absl::OkStatus();
    const table::ScanBatch& batch = *next->batch;
    std::vector<int64_t> rows, numbers;
    auto id = ids.begin();
    for (int64_t row = 0; row < std::ssize(batch.row_id) && id != ids.end(); ++row) {
      const orc::AcidKey key{batch.write_id[row], batch.bucket[row], batch.row_id[row]};
      if (id->first < key) id = std::ranges::lower_bound(id, ids.end(), key, {}, kIdOf);
      for (; id != ids.end() && id->first == key; ++id) {
        rows.push_back(row);
        numbers.push_back(id->second);
      }
    }
    SKEP_ASSIGN_OR_RETURN(auto taken, table::TakeRows(batch.rows, rows));
    if (!rows.empty()) found.batches.emplace_back(std::move(taken), std::move(numbers));
  }
}

}  // namespace

absl::StatusOr<FoundRows> FindRows(const std::shared_ptr<TransactionCore>& core,
                                   const TableName& table,
                                   const std::vector<std::string>& columns,
                                   WantedRows wanted,
                                   std::shared_ptr<table::ScanCache> tails) {
  SKEP_ASSIGN_OR_RETURN(const TableInfo info, core->GetTable(table));
  if (!HasRowIds(info.kind))
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "only the rows of a full-ACID table have ids",
                     {{"operation", "read"}});
  fs::UriFileSystem files;
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        SnapshotScan::Open(core, files, table, {.cache = std::move(tails)}));
  std::erase_if(scan->partitions(), [&](const auto& one) { return !wanted.contains(one.name); });
  FoundRows found{scan->table().id, scan->numbering()};
  const auto search = [&](const std::string& name, const table::Scan& whole) -> absl::Status {
    NumberedIds& ids = wanted.at(name);
    std::ranges::sort(ids);
    const auto keys = Transformed(ids, kIdOf);
    Split split{scan->table(), scan->write_ids(), columns, {}, {{name}}};
    split.planner = core;
    for (const table::ScanPiece& piece : whole.pieces()) {
      SKEP_ASSIGN_OR_RETURN(const auto ranges, table::FindPositions(files, piece.file, keys));
      for (const auto& range : ranges) split.partitions[0].pieces.emplace_back(piece).rows = range;
    }
    return AddMatches(files, std::move(split), ids, found);
  };
  SKEP_RETURN_IF_ERROR(scan->ForEachPartition(search));
  return found;
}

}  // namespace skep::client
