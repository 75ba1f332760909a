#include "storage/table/row_filter.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/bit_util.h>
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

// Copies runs of the values of arrays into a new array. Slicing and concatenating does the same
// with several allocations per run, so it is left to the rarer types.
class RunGatherer {
 public:
  using Arrays = arrow::ArrayDataVector;

  // `sources` has the array of each run, or is empty if there is one array.
  RunGatherer(std::span<const Run> runs, std::span<const size_t> sources, int64_t length)
      : runs_(runs), sources_(sources), length_(length) {
    if (sources.empty() && length < 4 * std::ssize(runs)) scattered_ = SelectionOf(runs);
  }

  arrow::Result<std::shared_ptr<arrow::ArrayData>> Gather(const Arrays& arrays) const {
    const std::shared_ptr<arrow::DataType>& type = arrays.front()->type;
    const arrow::Type::type id = type->storage_id();
    auto out = arrow::ArrayData::Make(type, length_, {nullptr}, 0);
    if (id == arrow::Type::STRUCT) {
      for (size_t field = 0; field < arrays.front()->child_data.size(); ++field) {
        Arrays children;
        for (const auto& data : arrays)
          children.push_back(data->child_data[field]->Slice(data->offset, data->length));
        ARROW_ASSIGN_OR_RAISE(out->child_data.emplace_back(), Gather(children));
      }
    } else if (id == arrow::Type::STRING || id == arrow::Type::BINARY) {
      ARROW_RETURN_NOT_OK(GatherStrings(arrays, out.get()));
    } else if (id == arrow::Type::BOOL) {
      ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), GatherBits(arrays, 1));
    } else if (id != arrow::Type::DICTIONARY && type->byte_width() > 0) {
      ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), GatherFixedWidth(arrays));
    } else {
      arrow::ArrayVector slices;
      ForEachRun(arrays, [&](const arrow::ArrayData& data, const Run& run) {
        slices.push_back(arrow::MakeArray(data.Slice(run.first, run.length)));
      });
      ARROW_ASSIGN_OR_RAISE(const auto joined, arrow::Concatenate(slices));
      return joined->data();
    }
    if (std::ranges::all_of(arrays, [](const auto& data) { return data->GetNullCount() == 0; }))
      return out;
    ARROW_ASSIGN_OR_RAISE(out->buffers[0], GatherBits(arrays, 0));
    out->null_count = length_ - arrow::internal::CountSetBits(out->buffers[0]->data(), 0, length_);
    return out;
  }

 private:
  template <class Visit>
  void ForEachRun(const Arrays& arrays, Visit visit) const {
    for (size_t i = 0; i < runs_.size(); ++i)
      visit(*arrays[sources_.empty() ? 0 : sources_[i]], runs_[i]);
  }

  // An array without nulls may lack its first buffer.
  arrow::Result<std::shared_ptr<arrow::Buffer>> GatherBits(const Arrays& arrays,
                                                           size_t index) const {
    ARROW_ASSIGN_OR_RAISE(auto buffer, arrow::AllocateEmptyBitmap(length_));
    uint8_t* const to = buffer->mutable_data();
    int64_t at = 0;
    ForEachRun(arrays, [&](const arrow::ArrayData& data, const Run& run) {
      if (const auto& bits = data.buffers[index]) {
        arrow::internal::CopyBitmap(bits->data(), data.offset + run.first, run.length, to, at);
      } else {
        arrow::bit_util::SetBitsTo(to, at, run.length, true);
      }
      at += run.length;
    });
    return buffer;
  }

  template <size_t Width>
  void CopyEach(const uint8_t* from, uint8_t* to) const {
    for (const size_t row : scattered_) to = std::copy_n(from + row * Width, Width, to);
  }

  arrow::Result<std::unique_ptr<arrow::Buffer>> GatherFixedWidth(const Arrays& arrays) const {
    const int64_t width = arrays.front()->type->byte_width();
    const auto values_of = [width](const arrow::ArrayData& data) {
      return data.buffers[1]->data() + data.offset * width;
    };
    ARROW_ASSIGN_OR_RAISE(auto buffer, arrow::AllocateBuffer(length_ * width));
    uint8_t* to = buffer->mutable_data();
    if (!scattered_.empty() && (width == 2 || width == 4 || width == 8)) {
      const auto copy = width == 2   ? &RunGatherer::CopyEach<2>
                        : width == 4 ? &RunGatherer::CopyEach<4>
                                     : &RunGatherer::CopyEach<8>;
      (this->*copy)(values_of(*arrays.front()), to);
      return buffer;
    }
    ForEachRun(arrays, [&](const arrow::ArrayData& data, const Run& run) {
      to = std::copy_n(values_of(data) + run.first * width, run.length * width, to);
    });
    return buffer;
  }

  arrow::Status GatherStrings(const Arrays& arrays, arrow::ArrayData* out) const {
    int64_t bytes = 0;
    ForEachRun(arrays, [&](const arrow::ArrayData& data, const Run& run) {
      const int32_t* offsets = data.GetValues<int32_t>(1) + run.first;
      bytes += offsets[run.length] - offsets[0];
    });
    if (bytes > INT32_MAX) return arrow::Status::CapacityError("more than 2 GiB of strings");
    ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), arrow::AllocateBuffer((length_ + 1) * 4));
    ARROW_ASSIGN_OR_RAISE(out->buffers.emplace_back(), arrow::AllocateBuffer(bytes));
    int32_t* to = out->GetMutableValues<int32_t>(1);
    *to = 0;
    ForEachRun(arrays, [&](const arrow::ArrayData& data, const Run& run) {
      const int32_t* offsets = data.GetValues<int32_t>(1) + run.first;
      if (const int32_t size = offsets[run.length] - offsets[0]; size > 0) {
        std::copy_n(
            data.buffers[2]->data() + offsets[0], size, out->buffers[2]->mutable_data() + *to);
      }
      const int32_t shift = *to - offsets[0];
      for (int64_t i = 1; i <= run.length; ++i) *++to = offsets[i] + shift;
    });
    return arrow::Status::OK();
  }

  const std::span<const Run> runs_;
  const std::span<const size_t> sources_;
  const int64_t length_;
  format::RowSelection scattered_;  // the rows, if the runs are too short to pay for a call each
};

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> GatherRows(
    std::span<const std::shared_ptr<arrow::RecordBatch>> batches,
    std::span<const Run> runs,
    std::span<const size_t> sources) {
  const int64_t length = CountRows(runs);
  const RunGatherer gatherer(runs, sources, length);
  arrow::ArrayDataVector columns;
  for (int column = 0; column < batches.front()->num_columns(); ++column) {
    arrow::ArrayDataVector arrays;
    for (const auto& batch : batches) arrays.push_back(batch->column_data(column));
    auto joined = gatherer.Gather(arrays);
    if (!joined.ok()) return MakeError(ErrorReason::kInternal, joined.status().ToString());
    columns.push_back(*std::move(joined));
  }
  return arrow::RecordBatch::Make(batches.front()->schema(), length, std::move(columns));
}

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
  return GatherRows({&batch, 1}, runs, {});
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> InterleaveRuns(
    std::span<const std::shared_ptr<arrow::RecordBatch>> batches,
    const std::vector<RowRun>& runs,
    std::span<const size_t> sources) {
  if (batches.size() == 1) return TakeRuns(batches.front(), runs);
  for (const auto& batch : batches) {
    if (!batch->schema()->Equals(*batches.front()->schema()))
      return MakeError(ErrorReason::kInternal, "batches with different columns cannot be joined");
  }
  return GatherRows(batches, runs, sources);
}

}  // namespace skep::table
