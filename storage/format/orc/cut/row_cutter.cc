#include "storage/format/orc/cut/row_cutter.h"

#include <algorithm>
#include <utility>

#include <arrow/record_batch.h>
#include <arrow/util/bitmap_ops.h>

#include "storage/base/status_macros.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/cut/value_cutter.h"
#include "storage/format/orc/read/spread.h"
#include "storage/model/errors.h"

namespace skep::orc {
namespace {

// So many decoded values stay in the processor's first cache.
constexpr int64_t kMaxStepRows = 2048;

absl::Status RowsMissing(const Reader& file) {
  return MakeError(ErrorReason::kCorruptFile,
                   file.path() + " changed while it was being read",
                   {{"path", file.path()}});
}

}  // namespace

// A ValueCutter, and the column's nulls.
class RowCutter::ColumnCutter {
 public:
  ColumnCutter(const StoredColumn& column, uint32_t number, ColumnWriter* writer)
      : number_(number), writer_(writer), values_(writer->NewCutter(column)) {
    if (column.stripe.StreamLength(column.node.column, StreamKind::kPresent) > 0)
      present_.emplace(column.Open(StreamKind::kPresent));
  }

  uint32_t number() const { return number_; }
  bool usable() const { return values_ != nullptr; }
  void Flush() { values_->Flush(); }

  absl::Status Seek(const RowGroup& group, bool compressed) {
    PositionCursor positions(group.positions, compressed);
    if (present_) SKEP_RETURN_IF_ERROR(positions.Seek(*present_));
    return values_->Seek(positions);
  }

  // Returns false, and writes nothing, if the cutter declines one of the next `count` rows.
  absl::StatusOr<bool> Cut(int64_t count, KeptRanges kept) {
    int64_t valid = count;
    if (present_) {
      validity_.resize(BitmapBytes(count));
      SKEP_RETURN_IF_ERROR(present_->Next(validity_.data(), count));
      valid = CountBits(validity_.data(), count);
    }
    SKEP_ASSIGN_OR_RETURN(const bool taken, values_->Read(valid));
    if (!taken) return false;
    if (valid == count) {
      int64_t rows = 0;
      for (const auto& [begin, end] : kept) rows += end - begin;
      if (rows > 0) writer_->NotePresent(rows);
    } else {
      kept = WriteNulls(kept);
    }
    SKEP_RETURN_IF_ERROR(values_->Cut(kept));
    return true;
  }

 private:
  // Returns the values of the kept rows.
  KeptRanges WriteNulls(KeptRanges kept) {
    kept_values_.clear();
    int64_t row = 0, value = 0;
    for (const auto& [begin, end] : kept) {
      const int64_t first =
          value + arrow::internal::CountSetBits(validity_.data(), row, begin - row);
      value = first + writer_->NoteValidity(validity_.data(), begin, end - begin);
      AppendRange({first, value}, &kept_values_);
      row = end;
    }
    return kept_values_;
  }

  uint32_t number_;
  ColumnWriter* writer_;
  std::unique_ptr<ValueCutter> values_;
  std::optional<BitDecoder> present_;
  std::vector<uint8_t> validity_;
  std::vector<RowRange> kept_values_;
};

bool CanAppendStored(const Tail& tail, const std::vector<Column>& columns, Compression codec) {
  if (tail.compression != codec || !HasAcidSchema(tail)) return false;
  const HiveType& row = tail.root.children[kRowField];
  return std::ranges::equal(row.field_names, columns, {}, {}, &Column::name) &&
         std::ranges::equal(row.children, columns, {}, {}, &Column::type);
}

RowCutter::RowCutter(StoredRows source, ColumnWriter* row)
    : source_(std::move(source)), row_(*row) {}
RowCutter::~RowCutter() = default;

void RowCutter::Select(std::vector<RowRange> rows) {
  selected_ = std::move(rows);
  next_selected_ = 0;
}

void RowCutter::Flush() {
  for (ColumnCutter& cutter : cutters_) cutter.Flush();
}

absl::Status RowCutter::Append(int64_t count) {
  row_.NotePresent(count);
  while (count > 0) {
    if (const int64_t next = selected_[next_selected_].begin; next >= stripe_end_)
      SKEP_RETURN_IF_ERROR(OpenStripeOf(next));
    const int64_t limit =
        std::min(stripe_end_, position_ + std::min(kMaxStepRows, source_.batch_rows));
    kept_.clear();
    while (count > 0 && selected_[next_selected_].begin < limit) {
      RowRange& rows = selected_[next_selected_];
      const int64_t end = std::min({rows.end, rows.begin + count, limit});
      kept_.push_back({rows.begin - position_, end - position_});
      count -= end - std::exchange(rows.begin, end);
      if (rows.begin == rows.end) ++next_selected_;
    }
    SKEP_RETURN_IF_ERROR(Advance(count > 0 ? limit - position_ : kept_.back().end));
  }
  return absl::OkStatus();
}

absl::Status RowCutter::OpenStripeOf(int64_t row) {
  Flush();
  cutters_.clear();
  decoded_columns_.clear();
  decoder_.reset();
  const Reader& file = *source_.file;
  const Tail& tail = file.tail();
  size_t index = 0;
  int64_t begin = 0;
  for (;; begin = stripe_end_, ++index) {
    if (index == tail.stripes.size()) return RowsMissing(file);
    stripe_end_ = begin + static_cast<int64_t>(tail.stripes[index].rows);
    if (row < stripe_end_) break;
  }
  SKEP_ASSIGN_OR_RETURN(StripeLayout layout, ReadStripeLayout(file.file(), tail, index));
  stripe_.emplace(file.file(), tail, std::move(layout));
  const int64_t rows = stripe_end_ - begin;
  const int64_t stride = tail.row_index_stride.value_or(0) > 0 ? *tail.row_index_stride : rows;
  const int64_t group = (row - begin) / stride;
  position_ = begin + group * stride;
  const auto fraction = [&](int64_t at) {
    return static_cast<double>(at - begin) / static_cast<double>(rows);
  };
  return OpenColumns(group,
                     (rows + stride - 1) / stride,
                     {fraction(position_), fraction(std::min(stripe_end_, source_.end))});
}

absl::Status RowCutter::OpenColumns(size_t group, size_t groups, StripeSource::Portion portion) {
  const bool has_null_rows = stripe_->StreamLength(row_.column(), StreamKind::kPresent) > 0;
  const bool compressed = stripe_->tail().compression != Compression::kNone;
  std::vector<uint32_t> numbers, ids;
  for (uint32_t number = 0; const auto& writer : row_.children()) {
    const bool decoded = has_null_rows || writer->has_bloom() || !writer->children().empty();
    (decoded ? decoded_columns_ : numbers).push_back(number++);
    if (!decoded) ids.push_back(writer->column());
  }
  SKEP_RETURN_IF_ERROR(stripe_->WillRead(std::move(ids), {&portion, 1}));
  cutters_.reserve(numbers.size());
  for (const uint32_t number : numbers) {
    ColumnWriter* const writer = row_.children()[number].get();
    const Column& column = source_.file->columns()[number];
    const PlanNode node{writer->column(), column.type, column.name, {}};
    ColumnCutter cutter({*stripe_, node}, number, writer);
    StripeIndexes indexes;
    bool usable = cutter.usable() &&
                  (group == 0 || ReadIndexes(*stripe_, node, /*below=*/false, groups, &indexes));
    if (usable && group > 0) {
      const RowGroup& entry = indexes[node.column][group];
      usable = entry.positions.size() == PositionCount(*stripe_, node);
      if (usable) SKEP_RETURN_IF_ERROR(cutter.Seek(entry, compressed));
    }
    if (usable) {
      cutters_.push_back(std::move(cutter));
    } else {
      decoded_columns_.push_back(number);
    }
  }
  return absl::OkStatus();
}

absl::Status RowCutter::Advance(int64_t count) {
  for (auto cutter = cutters_.begin(); cutter != cutters_.end();) {
    SKEP_ASSIGN_OR_RETURN(const bool taken, cutter->Cut(count, kept_));
    if (taken) {
      ++cutter;
      continue;
    }
    cutter->Flush();
    decoded_columns_.push_back(cutter->number());
    decoder_.reset();
    cutter = cutters_.erase(cutter);
  }
  if (!decoded_columns_.empty()) SKEP_RETURN_IF_ERROR(AppendDecoded());
  position_ += count;
  return absl::OkStatus();
}

absl::Status RowCutter::AppendDecoded() {
  Reader& file = *source_.file;
  if (decoder_ == nullptr) {
    std::vector<uint32_t> ids;
    for (const uint32_t number : decoded_columns_) ids.push_back(row_.children()[number]->column());
    SKEP_ASSIGN_OR_RETURN(decoder_,
                          file.Read({.column_ids = std::move(ids),
                                     .rows = {{position_, std::min(stripe_end_, source_.end)}},
                                     .batch_rows = source_.batch_rows,
                                     .keys = KeySource::kNone}));
    decoded_ = {};
  }
  for (auto [begin, end] : kept_) {
    while (begin < end) {
      const int64_t from = position_ + begin - decoded_.first_row;
      if (from >= decoded_.length) {
        SKEP_ASSIGN_OR_RETURN(const bool more, decoder_->Next(&decoded_));
        if (!more) return RowsMissing(file);
        continue;
      }
      const int64_t count = std::min(end - begin, decoded_.length - from);
      auto data = decoded_.rows->column_data().begin();
      for (const uint32_t number : decoded_columns_) {
        const absl::Status status = row_.children()[number]->Append(**data++, from, count);
        if (!status.ok())
          return Annotate(status, file.path() + ": column " + file.columns()[number].name);
      }
      begin += count;
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::orc
