#pragma once

// Columns of one stripe, read forward in batches straight into Arrow's buffers: one reader per
// column of the plan, each with the readers of its children.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <arrow/array/data.h>
#include <arrow/buffer.h>

#include "storage/format/orc/encoding/rle.h"
#include "storage/format/orc/read/plan.h"
#include "storage/format/orc/read/row_index.h"
#include "storage/format/orc/read/spread.h"
#include "storage/format/orc/read/stripe_source.h"

namespace skep::orc {

// The places of a batch, and which of them a column has values for (TY-1): those of its parent
// that are there, or for the column's values those that are not null.
struct Slots {
  int64_t length = 0;
  int64_t count = 0;
  std::shared_ptr<arrow::Buffer> valid;  // bitmap; null iff count == length
  // Unless it is empty, the other places may get any value. Ascending.
  std::span<const uint32_t> selected = {};

  static Slots All(int64_t length) { return {length, length, nullptr}; }
  const uint8_t* bits() const { return valid == nullptr ? nullptr : valid->data(); }
  int64_t null_count() const { return length - count; }
  // Of each selected place that has a value: how many values come before it.
  std::vector<uint32_t> SelectedValues() const;
};

// Moves the first `slots.count` values to their places.
template <class T>
void SpreadTo(const Slots& slots, T* values) {
  const uint8_t* const valid = slots.bits();
  if (valid == nullptr) return;
  if (slots.selected.empty()) return Spread(values, slots.length, valid, slots.count);
  const std::vector<uint32_t> sources = slots.SelectedValues();
  auto source = sources.end();
  for (auto place = slots.selected.rbegin(); place != slots.selected.rend(); ++place)
    values[*place] = BitAt(valid, *place) ? values[*--source] : T{};
}

template <class Stream>
struct TrackedStream {
  Stream* stream;
  typename Stream::Place saved;
};

// Confined to one thread. After an error a reader is of no use but to be restored or destroyed.
// Errors: kCorruptFile, kValueOutOfRange, kNotSupported naming file and column; where the source's
// budget is exceeded, kNotSupported.
class ColumnReader {
 public:
  using Data = std::shared_ptr<arrow::ArrayData>;

  // `source` must outlive the reader.
  static absl::StatusOr<std::unique_ptr<ColumnReader>> Make(StripeSource& source,
                                                            const PlanNode& node);
  virtual ~ColumnReader() = default;

  // The column's next values in the vocabulary, as many as `parent` has places for.
  absl::StatusOr<Data> Read(const Slots& parent);
  // The next `length` values, of which only the `selected` ones are needed.
  absl::StatusOr<Data> ReadSelected(int64_t length, std::span<const uint32_t> selected);
  // Which of them are not null, for columns whose values nobody wants.
  absl::StatusOr<Slots> ReadPresence(const Slots& parent);
  absl::Status Skip(uint64_t count);

  // Whether the entries of `indexes` have the numbers that this column and those below it take.
  bool Fits(const StripeIndexes& indexes) const;
  // To the first row of a row group.
  absl::Status Seek(const StripeIndexes& indexes, size_t group);

  // A place to come back to; one at a time.
  void Save();
  absl::Status Restore();

  std::span<const std::unique_ptr<ColumnReader>> children() const { return children_; }

 protected:
  ColumnReader(StripeSource& source, const PlanNode& node);

  // `slots`: those of this column's own values.
  virtual absl::StatusOr<Data> ReadValues(const Slots& slots) = 0;
  virtual absl::Status SkipValues(uint64_t count) = 0;

  // Has Seek, Save and Restore move `stream`, which is a member of this reader. The constructors
  // call it for each stream that has positions in the row index, in their order (RI-2).
  template <class Stream>
  void Track(Stream* stream) {
    streams_.emplace_back(TrackedStream<Stream>{stream, {}});
  }

  StripeSource& source() { return *source_; }
  const PlanNode& node() const { return node_; }
  const std::shared_ptr<arrow::DataType>& type() const { return type_; }
  IntDecoder OpenInts(StreamKind kind, Signedness signedness) const;
  absl::Status Refuse(std::string_view what) const;  // kValueOutOfRange
  absl::Status Damaged(std::string_view what) const;

  // Memory for `bytes`, with ByteStream::kSlack bytes more behind them, out of the budget.
  absl::StatusOr<std::shared_ptr<arrow::Buffer>> NewBuffer(int64_t bytes) const;
  // Makes `scratch` at least `count` long.
  absl::Status Grow(std::vector<int64_t>* scratch, int64_t count) const;

  // Offsets of the slots, whose values have `lengths`.
  absl::StatusOr<std::shared_ptr<arrow::Buffer>> Offsets(const Slots& slots,
                                                         const int64_t* lengths) const;
  // An array of this column's type with `slots`' bitmap before the buffers.
  Data Array(const Slots& slots,
             std::vector<std::shared_ptr<arrow::Buffer>> buffers,
             std::vector<Data> children = {}) const;

 private:
  StripeSource* source_;
  const PlanNode node_;  // without its children, who have readers of their own
  std::shared_ptr<arrow::DataType> type_;
  bool has_present_;
  BitDecoder present_;
  std::vector<std::variant<TrackedStream<ByteStream>,
                           TrackedStream<IntDecoder>,
                           TrackedStream<ByteDecoder>,
                           TrackedStream<BitDecoder>>>
      streams_;
  std::vector<std::unique_ptr<ColumnReader>> children_;
};

// The readers of each kind of column; ColumnReader::Make chooses, and adds the children.
using ColumnReaderOr = absl::StatusOr<std::unique_ptr<ColumnReader>>;
ColumnReaderOr MakeNumberReader(StripeSource& source, const PlanNode& node);
ColumnReaderOr MakeTextReader(StripeSource& source, const PlanNode& node);
ColumnReaderOr MakeTimestampReader(StripeSource& source, const PlanNode& node);
ColumnReaderOr MakeDecimalReader(StripeSource& source, const PlanNode& node);
ColumnReaderOr MakeNestedReader(StripeSource& source, const PlanNode& node);

}  // namespace skep::orc
