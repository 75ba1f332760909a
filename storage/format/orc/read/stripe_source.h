#pragma once

// One stripe as its column readers see it: its streams by column and kind, the zone and calendar of
// its values, and what a batch may still allocate.

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include <absl/status/statusor.h>

#include "storage/format/orc/encoding/byte_stream.h"
#include "storage/format/orc/read/plan.h"
#include "storage/format/orc/read/stripe.h"
#include "storage/format/orc/zone.h"
#include "storage/fs/file_system.h"

namespace skep::orc {

// What one batch may allocate. A batch that needs more is read again with fewer rows, until one row
// alone is left, which may take kMostOfRow.
class ReadBudget {
 public:
  static constexpr uint64_t kOfBatch = 16 << 20;
  static constexpr uint64_t kMostOfRow = 1 << 30;

  void Start(uint64_t bytes) {
    left_ = bytes;
    exceeded_ = false;
  }
  // False where the batch is too large: the reader gives up with any error.
  bool Take(uint64_t bytes) {
    if (bytes > left_) exceeded_ = true;
    left_ -= bytes > left_ ? left_ : bytes;
    return !exceeded_;
  }
  uint64_t left() const { return left_; }
  bool exceeded() const { return exceeded_; }

 private:
  uint64_t left_ = 0;
  bool exceeded_ = false;
};

// Confined to one thread. `file` and `tail` must outlive it.
class StripeSource {
 public:
  StripeSource(const fs::RandomAccessFile& file, const Tail& tail, StripeLayout layout);

  const std::string& path() const { return file_->path(); }
  const Tail& tail() const { return *tail_; }
  const StripeLayout& layout() const { return layout_; }
  Calendar calendar() const { return tail_->EffectiveCalendar(); }
  const Encoding& encoding(uint32_t column) const { return layout_.encodings[column]; }
  ReadBudget& budget() { return budget_; }
  // What the dictionaries of all columns together may still take.
  ReadBudget& dictionaries() { return dictionaries_; }
  // What the indexes of all columns together may still take.
  size_t& index_memory() { return index_memory_; }

  // The stripe footer lists the stream, though perhaps without bytes.
  bool Lists(uint32_t column, StreamKind kind) const;
  uint64_t StreamLength(uint32_t column, StreamKind kind) const;
  // Where in the file the values of a column begin, or else the stripe.
  uint64_t OffsetOf(uint32_t column) const;
  // A stream that the stripe does not have has no bytes: reading from it is an error by name.
  ByteStream Open(const PlanNode& node, StreamKind kind) const;
  // The writer's zone. Errors: kNotSupported naming column and zone.
  absl::StatusOr<WriterZone> ZoneFor(const PlanNode& node) const;

  // Some rows of the stripe, as fractions of all.
  struct Portion {
    double begin = 0;
    double end = 1;
  };
  // Announces the reads of the streams that are opened from now on, so that they take few requests.
  absl::Status WillRead(std::vector<uint32_t> columns, std::span<const Portion> portions);

 private:
  // Reads the streams of the stripe that lie in [begin, end) of the file at once.
  absl::Status Load(uint64_t begin, uint64_t end);
  static uint64_t KeyOf(uint32_t column, StreamKind kind) {
    return static_cast<uint64_t>(column) << 32 | static_cast<uint32_t>(kind);
  }

  const fs::RandomAccessFile* file_;
  std::unique_ptr<fs::RandomAccessFile> read_ahead_;  // of `file_`; may be null
  const Tail* tail_;
  StripeLayout layout_;
  std::unordered_map<uint64_t, size_t> streams_;  // index in layout_.streams
  std::shared_ptr<const std::string> loaded_;
  uint64_t loaded_at_ = 0;
  ReadBudget budget_;
  ReadBudget dictionaries_;
  size_t index_memory_;
};

}  // namespace skep::orc
