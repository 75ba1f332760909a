#include "server/duties/restore/reconcile_buckets.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/table/rows/bucket_hash.h"
#include "storage/table/rows/row_keys.h"
#include "storage/table/scan.h"

namespace skep::duties {
namespace {

class BucketChecker {
 public:
  BucketChecker(fs::FileSystem& fs,
                const TableRow& table,
                const IdSet& aborted,
                table::BucketHash hash)
      : fs_(fs),
        options_{.kind = table.kind,
                 .format = table.format,
                 .properties = table.properties,
                 .table_columns = table.schema.columns},
        hash_(std::move(hash)) {
    write_ids_.ids.aborted = aborted;
    auto order = table::RowKeys::SortOrderOf(table.schema.columns, table.properties);
    if (IsSorted(table.properties) && order.ok()) order_ = *std::move(order);
  }

  // `later` has the paths of the bases and deltas to read.
  absl::Status Check(const std::string& partition_dir, const std::set<std::string>& later) {
    SKEP_ASSIGN_OR_RETURN(
        const auto scan,
        table::Scan::Open(fs_, partition_dir, write_ids_, {AllTxnsVisible()}, options_));
    for (const table::ScanPiece& piece : scan->pieces()) {
      if (later.contains(fs::ParentPath(piece.file.path))) SKEP_RETURN_IF_ERROR(CheckFile(piece));
    }
    return absl::OkStatus();
  }

  const std::string& misplaced_file() const { return misplaced_file_; }
  const std::string& unsorted_file() const { return unsorted_file_; }

 private:
  absl::Status CheckFile(const table::ScanPiece& piece) {
    const std::string& path = piece.file.path;
    const int64_t bucket = acid::ParseFileName(fs::BaseName(path)).bucket;
    SKEP_ASSIGN_OR_RETURN(const auto scan,
                          table::Scan::OpenPieces(fs_, {piece}, write_ids_, options_));
    std::string last_key;
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, scan->Next());
      if (batch == nullptr) return absl::OkStatus();
      const std::vector<int32_t> buckets = hash_.BucketsOf(*batch->rows);
      if (std::ranges::count(buckets, bucket) != std::ssize(buckets)) misplaced_file_ = path;
      if (!order_) continue;
      const std::vector<std::string> keys = order_->Encode(*batch->rows);
      if (keys.front() < last_key || !std::ranges::is_sorted(keys)) unsorted_file_ = path;
      last_key = keys.back();
    }
  }

  fs::FileSystem& fs_;
  const table::ScanOptions options_;
  const table::BucketHash hash_;
  std::optional<table::RowKeys> order_;
  WriteIdSnapshot write_ids_ = EverythingVisible();
  std::string misplaced_file_;
  std::string unsorted_file_;
};

}  // namespace

std::optional<std::string> GiveUpContradictedBuckets(fs::FileSystem& fs,
                                                     const TableEvidence& evidence,
                                                     const IdSet& aborted,
                                                     TableRow& table) {
  if (!table.schema.bucketing.bucketed()) return std::nullopt;
  std::map<std::string, std::set<std::string>> later;  // by the partition's directory
  for (const auto* found : {&evidence.writes, &evidence.outputs}) {
    for (const FoundDirectory& dir : *found) later[fs::ParentPath(dir.path)].insert(dir.path);
  }
  if (later.empty()) return std::nullopt;
  const auto unchecked = [](const absl::Status& why) {
    return fmt::format(
        "the buckets of its later files cannot be checked ({}); if they were changed, run ALTER "
        "TABLE ... NOT CLUSTERED",
        MessageOf(why));
  };
  auto hash = table::BucketHash::Make(table.schema, table.properties);
  if (!hash.ok()) return unchecked(hash.status());
  BucketChecker checker(fs, table, aborted, *std::move(hash));
  absl::Status read;
  for (const auto& [dir, paths] : later) read.Update(checker.Check(dir, paths));
  if (checker.misplaced_file().empty() && checker.unsorted_file().empty())
    return read.ok() ? std::nullopt : std::optional(unchecked(read));
  std::erase_if(table.properties, [](const auto& one) { return IsSorted({one}); });
  if (checker.misplaced_file().empty())
    return "is no longer sorted, because " + checker.unsorted_file() + " has another order";
  table.schema.bucketing = {};
  return "is no longer clustered, because " + checker.misplaced_file() +
         " has rows of other buckets";
}

}  // namespace skep::duties
