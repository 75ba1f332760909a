#include "client/table/split.h"

#include <algorithm>

#include "storage/base/status_macros.h"

namespace skep::client {

absl::Status SplitPacker::Add(const std::string& partition,
                              const std::vector<table::ScanPiece>& files) {
  constexpr int64_t kOpenCost = 64 << 10;  // opening a file takes as long as reading this much
  for (const table::ScanPiece& file : files) {
    SKEP_ASSIGN_OR_RETURN(
        auto pieces,
        table::CutPiece(fs_, file, std::max<int64_t>(split_bytes_, 1), min_row_bytes_));
    for (table::SizedPiece& sized : pieces) {
      if (splits_.empty() || last_bytes_ + sized.bytes > split_bytes_) {
        splits_.push_back(empty_);
        last_bytes_ = 0;
      }
      std::vector<Split::Partition>& partitions = splits_.back().partitions;
      if (partitions.empty() || partitions.back().name != partition) {
        partitions.push_back({partition});
      }
      partitions.back().pieces.push_back(std::move(sized.piece));
      last_bytes_ += std::max(sized.bytes, kOpenCost);
    }
  }
  return absl::OkStatus();
}

bool JoinSplits(Split* split, const Split& next) {
  if (next.partitions.size() != 1 || next.partitions[0].pieces.size() != 1 ||
      split->partitions.empty() || split->partitions.back().pieces.empty() ||
      split->partitions.back().name != next.partitions[0].name)
    return false;
  table::ScanPiece& last = split->partitions.back().pieces.back();
  const table::ScanPiece& more = next.partitions[0].pieces[0];
  if (!last.rows || !more.rows || last.rows->end != more.rows->begin ||
      last.file.path != more.file.path || last.deletes != more.deletes ||
      last.victims != more.victims)
    return false;
  last.rows->end = more.rows->end;
  return true;
}

}  // namespace skep::client
