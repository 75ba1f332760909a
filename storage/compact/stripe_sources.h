#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <future>
#include <memory>
#include <span>
#include <vector>

#include "storage/compact/bucket_merge.h"

namespace skep::compact {

// Opens the stripes that a compaction copies, in their order. Remote ones are fetched ahead,
// several at once. The arguments must outlive it. Thread-compatible.
class StripeSources {
 public:
  StripeSources(fs::FileSystem& fs, const MergeOptions& options, std::span<const Piece> pieces);

  // A reader of the next stripe's file, which is valid until the next call.
  absl::StatusOr<orc::Reader*> Next();

 private:
  absl::Status FetchMore();

  fs::FileSystem& fs_;
  const MergeOptions& options_;
  std::vector<StripeRef> stripes_;
  size_t next_ = 0;
  std::unique_ptr<orc::Reader> reader_;
  table::SourceFile last_fetched_;
  int64_t held_bytes_ = 0;
  std::deque<std::future<absl::StatusOr<std::unique_ptr<orc::Reader>>>> ahead_;  // from `next_` on
};

}  // namespace skep::compact
