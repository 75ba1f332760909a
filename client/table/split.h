#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/rows.h"
#include "storage/table/scan_pieces.h"

namespace skep::client {

class TransactionCore;

// Part of a read, with everything needed to do it without a server. Its pieces may come from
// several buckets and partitions.
struct Split {
  struct Partition {
    std::string name;
    std::vector<table::ScanPiece> pieces;
  };

  TableInfo table;
  WriteIdSnapshot write_ids;
  std::vector<std::string> columns;
  std::vector<Condition> where;
  std::vector<Partition> partitions;
  bool is_past = false;                                  // so its files may be in the trash
  std::shared_ptr<fs::FileSystem> past_files = nullptr;  // knows where; is not encoded
  int64_t numbering = 0;                                 // see TableReader::numbering
  std::weak_ptr<TransactionCore> planner = {};           // is told of damage; is not encoded
};

// Cuts and packs files into splits of about equal size.
class SplitPacker {
 public:
  // Each split starts as a copy of `empty`. `fs` must outlive the packer. The sizes are as in
  // table::CutPiece.
  SplitPacker(fs::FileSystem& fs, Split empty, int64_t split_bytes, int64_t min_row_bytes = 0)
      : fs_(fs),
        empty_(std::move(empty)),
        split_bytes_(split_bytes),
        min_row_bytes_(min_row_bytes) {}

  absl::Status Add(const std::string& partition, const std::vector<table::ScanPiece>& files);
  std::vector<Split> Finish() { return std::move(splits_); }

 private:
  fs::FileSystem& fs_;
  const Split empty_;
  const int64_t split_bytes_;
  const int64_t min_row_bytes_;
  std::vector<Split> splits_;
  int64_t last_bytes_ = 0;
};

// Extends `split` if all of `next` is the rows that follow it in the same file.
bool JoinSplits(Split* split, const Split& next);

// One line of JSON.
std::string EncodeSplit(const Split& split);
// Errors: kInvalidRequest.
absl::StatusOr<Split> DecodeSplit(std::string_view text);

}  // namespace skep::client
