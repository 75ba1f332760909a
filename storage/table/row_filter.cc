#include "storage/table/row_filter.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/bitmap_ops.h>

#include "storage/model/errors.h"

namespace skep::table {
namespace {

using Run = RowRun;

template <class Index>
std::vector<Run> RunsOfIndices(const std::vector<Index>& indices) {
  std::vector<Run> runs;
  runs.reserve(indices.size());
  for (const int64_t index : indices) AppendRun(index, 1, &runs);
  return runs;
}

// Copies runs of an array's values into a new array. Slicing and concatenating does the same with
// several allocations per run, so it is left to the rarer types.
class RunGatherer {
 public:
  RunGatherer(const std::vector<Run>& runs, int64_t length) : runs_(runs), length_(length) {
    if (length < 4 * std::ssize(runs)) scattered_ = SelectionOf(runs);
  }

  arrow::Result<std::shared_ptr<arrow::ArrayData>> Gather(const arrow::ArrayData& data) const {
    const arrow::Type::type id = data.type->storage_id();
    auto out = arrow::ArrayData::Make(data.type, length_, {nullptr}, 0);
    if (id == arrow::Type::STRUCT) {
      for (const auto& child : data.child_data) {
        ARROW_ASSIGN_OR_RAISE(out->child_data.emplace_back(),
                              Gather(*child->Slice(data.offset, data.length)));
      }
    } else if (id == arrow::Type::STRING || id == arrow::Type::BINARY) {
      ARROW_RETURN_NOT_OK(GatherStrings(data, out.get()));
    } else if (id == arrow::Type::BOOL) {
      ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), GatherBits(*data.buffers[1], data.offset));
    } else if (id != arrow::Type::DICTIONARY && data.type->byte_width() > 0) {
      ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), GatherFixedWidth(data));
    } else {
      arrow::ArrayVector slices;
      for (const Run& run : runs_)
        slices.push_back(arrow::MakeArray(data.Slice(run.first, run.length)));
      ARROW_ASSIGN_OR_RAISE(const auto joined, arrow::Concatenate(slices));
      return joined->data();
    }
    if (data.GetNullCount() == 0) return out;
    ARROW_ASSIGN_OR_RAISE(out->buffers[0], GatherBits(*data.buffers[0], data.offset));
    out->null_count = length_ - arrow::internal::CountSetBits(out->buffers[0]->data(), 0, length_);
    return out;
  }

 private:
  arrow::Result<std::shared_ptr<arrow::Buffer>> GatherBits(const arrow::Buffer& bits,
                                                           int64_t offset) const {
    ARROW_ASSIGN_OR_RAISE(auto buffer, arrow::AllocateEmptyBitmap(length_));
    int64_t at = 0;
    for (const Run& run : runs_) {
      arrow::internal::CopyBitmap(
          bits.data(), offset + run.first, run.length, buffer->mutable_data(), at);
      at += run.length;
    }
    return buffer;
  }

  template <size_t Width>
  void CopyEach(const uint8_t* from, uint8_t* to) const {
    for (const size_t row : scattered_) to = std::copy_n(from + row * Width, Width, to);
  }

  arrow::Result<std::unique_ptr<arrow::Buffer>> GatherFixedWidth(
      const arrow::ArrayData& data) const {
    const int64_t width = data.type->byte_width();
    ARROW_ASSIGN_OR_RAISE(auto buffer, arrow::AllocateBuffer(length_ * width));
    uint8_t* to = buffer->mutable_data();
    if (!scattered_.empty() && (width == 2 || width == 4 || width == 8)) {
      const auto copy = width == 2   ? &RunGatherer::CopyEach<2>
                        : width == 4 ? &RunGatherer::CopyEach<4>
                                     : &RunGatherer::CopyEach<8>;
      (this->*copy)(data.buffers[1]->data() + data.offset * width, to);
      return buffer;
    }
    for (const Run& run : runs_) {
      to = std::copy_n(
          data.buffers[1]->data() + (data.offset + run.first) * width, run.length * width, to);
    }
    return buffer;
  }

  arrow::Status GatherStrings(const arrow::ArrayData& data, arrow::ArrayData* out) const {
    const int32_t* from = data.GetValues<int32_t>(1);
    int64_t bytes = 0;
    for (const Run& run : runs_) bytes += from[run.first + run.length] - from[run.first];
    if (bytes > INT32_MAX) return arrow::Status::CapacityError("more than 2 GiB of strings");
    ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), arrow::AllocateBuffer((length_ + 1) * 4));
    ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), arrow::AllocateBuffer(bytes));
    int32_t* to = out->GetMutableValues<int32_t>(1);
    *to = 0;
    for (const Run& run : runs_) {
      const int32_t* offsets = from + run.first;
      if (const int32_t size = offsets[run.length] - offsets[0]; size > 0) {
        std::copy_n(
            data.buffers[2]->data() + offsets[0], size, out->buffers[2]->mutable_data() + *to);
      }
      const int32_t shift = *to - offsets[0];
      for (int64_t i = 1; i <= run.length; ++i) *++to = offsets[i] + shift;
    }
    return arrow::Status::OK();
  }

  const std::vector<Run>& runs_;
  const int64_t length_;
  format::RowSelection scattered_;  // the rows, if the runs are too short to pay for a call each
};

}  // namespace

int64_t CountRows(std::span<const RowRun> runs) {
  int64_t count = 0;
  for (const RowRun& run : runs) count += run.length;
  return count;
}

std::vector<RowRun> RunsOf(const format::RowSelection& rows) { return RunsOfIndices(rows); }

format::RowSelection SelectionOf(std::span<const RowRun> runs) {
  format::RowSelection rows;
  rows.resize(CountRows(runs));
  uint32_t* next = rows.data();
  for (const RowRun& run : runs) {
    std::iota(next, next + run.length, static_cast<uint32_t>(run.first));
    next += run.length;
  }
  return rows;
}

void KeepRuns(std::span<const RowRun> runs, format::RowSelection* rows) {
  uint32_t* kept = rows->data();
  uint32_t* next = kept;
  uint32_t* const end = next + rows->size();
  for (const RowRun& run : runs) {
    while (next != end && *next < run.first) ++next;
    uint32_t* const first = next;
    next =
        std::lower_bound(first, first + std::min(run.length, end - first), run.first + run.length);
    kept = kept == first ? next : std::copy(first, next, kept);
  }
  rows->resize(kept - rows->data());
}

std::vector<RowRun> Intersect(std::span<const RowRun> a, std::span<const RowRun> b) {
  std::vector<RowRun> both;
  for (auto x = a.begin(), y = b.begin(); x != a.end() && y != b.end();) {
    const int64_t first = std::max(x->first, y->first);
    const int64_t end = std::min(x->first + x->length, y->first + y->length);
    AppendRun(first, end - first, &both);
    ++(end == x->first + x->length ? x : y);
  }
  return both;
}

std::vector<RowRun> RowRunCursor::Take(int64_t count) {
  std::vector<RowRun> taken;
  for (remaining_ -= count; count > 0;) {
    RowRun& rest = runs_[next_];
    const int64_t length = std::min(count, rest.length);
    taken.push_back({rest.first, length});
    rest = {rest.first + length, rest.length - length};
    if (rest.length == 0) ++next_;
    count -= length;
  }
  return taken;
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> TakeRows(
    const std::shared_ptr<arrow::RecordBatch>& batch, const std::vector<int64_t>& indices) {
  return TakeRuns(batch, RunsOfIndices(indices));
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> TakeRuns(
    const std::shared_ptr<arrow::RecordBatch>& batch, const std::vector<RowRun>& runs) {
  if (runs.empty()) return batch->Slice(0, 0);
  if (runs.size() == 1) {
    if (runs[0].length == batch->num_rows()) return batch;
    return batch->Slice(runs[0].first, runs[0].length);
  }
  const int64_t length = CountRows(runs);
  const RunGatherer gatherer(runs, length);
  arrow::ArrayDataVector columns;
  for (const std::shared_ptr<arrow::ArrayData>& column : batch->column_data()) {
    auto joined = gatherer.Gather(*column);
    if (!joined.ok()) return MakeError(ErrorReason::kInternal, joined.status().ToString());
    columns.push_back(*std::move(joined));
  }
  return arrow::RecordBatch::Make(batch->schema(), length, std::move(columns));
}

}  // namespace skep::table
