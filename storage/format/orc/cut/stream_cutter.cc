#include "storage/format/orc/cut/stream_cutter.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/base/status_macros.h"

namespace skep::orc {
namespace {

constexpr size_t kRunHeaderBytes = 2;
// What is left of a shorter run is encoded together with its neighbours.
constexpr int64_t kMinSplicedRun = 256;

// The size of each value of a DIRECT run; 0 for another run, or if they are not whole bytes.
size_t DirectValueBytes(std::string_view run) {
  const auto header = static_cast<uint8_t>(run[0]);
  const size_t bits = kPackedWidths[header >> 1 & 31];
  return header >> 6 == 1 && bits % 8 == 0 ? bits / 8 : 0;
}

template <class Visit>
void ForEachWithin(RowRange run, KeptRanges kept, const Visit& visit) {
  for (const RowRange& range : kept) {
    if (range.begin >= run.end) return;
    const int64_t begin = std::max(range.begin, run.begin);
    visit(begin, std::min(range.end, run.end) - begin);
  }
}

}  // namespace

absl::Status StreamCutter::Seek(PositionCursor& positions) {
  const ByteStream::Position position = positions.Bytes();
  SKEP_RETURN_IF_ERROR(in_.Seek(position));
  Drop(position.offset);
  return absl::OkStatus();
}

void StreamCutter::Keep(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!in_.compressed()) return out_.Append(bytes);
    const std::string_view part = bytes.substr(0, chunks_.front()->size - offset_);
    out_.AppendFrom(chunks_.front(), offset_, part);
    bytes.remove_prefix(part.size());
    Drop(part.size());
  }
}

void StreamCutter::Drop(size_t count) {
  for (offset_ += count; !chunks_.empty() && offset_ >= chunks_.front()->size; chunks_.pop_front())
    offset_ -= chunks_.front()->size;
}

RunCutter::RunCutter(ByteStream in, Signedness signedness, IntEncoder* out)
    : in_(std::move(in), /*version2=*/true, signedness),
      out_(*out),
      stream_(&in_.stream(), &out->stream()) {}

absl::Status RunCutter::Seek(PositionCursor& positions) {
  SKEP_RETURN_IF_ERROR(stream_.Seek(positions));
  for (uint64_t skip = positions.Number(); skip > 0;) {
    const uint64_t part = std::min(skip, kMaxIntRun);
    SKEP_RETURN_IF_ERROR(Read(static_cast<int64_t>(part)).status());
    Cut({});
    skip -= part;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::span<const int64_t>> RunCutter::Read(int64_t count) {
  read_ = cut_ + count;
  if (values_.size() < read_ + kMaxIntRun) values_.resize(read_ + kMaxIntRun);
  while (decoded_ < read_) {
    const size_t before = bytes_.size();
    SKEP_ASSIGN_OR_RETURN(const size_t values, in_.NextWholeRun(&values_[decoded_], &bytes_));
    runs_.push_back({static_cast<int64_t>(values), bytes_.size() - before});
    decoded_ += runs_.back().values;
  }
  return std::span<const int64_t>(values_).subspan(cut_, count);
}

void RunCutter::Cut(KeptRanges kept) {
  for (const RowRange& range : kept) AppendRange({cut_ + range.begin, cut_ + range.end}, &kept_);
  KeptRanges rest = kept_;
  std::string_view bytes = bytes_;
  size_t unchanged = 0;  // bytes at the front of those
  const auto copy_unchanged = [&] {
    if (unchanged == 0) return;
    out_.Flush();
    stream_.Keep(bytes.substr(0, unchanged));
    bytes.remove_prefix(std::exchange(unchanged, 0));
  };
  int64_t done = 0;
  auto run = runs_.begin();
  for (; run != runs_.end() && done + run->values <= read_; done += (run++)->values) {
    while (!rest.empty() && rest.front().end <= done) rest = rest.subspan(1);
    if (!rest.empty() && rest.front().begin <= done && rest.front().end >= done + run->values) {
      unchanged += run->bytes;
      continue;
    }
    copy_unchanged();
    WriteChanged({done, done + run->values}, bytes.substr(0, run->bytes), rest);
    bytes.remove_prefix(run->bytes);
  }
  copy_unchanged();

  runs_.erase(runs_.begin(), run);
  bytes_.erase(0, bytes_.size() - bytes.size());
  std::shift_left(values_.begin(), values_.begin() + decoded_, done);
  decoded_ -= done;
  cut_ = read_ -= done;
  std::erase_if(kept_, [&](const RowRange& range) { return range.end <= done; });
  size_t held = 0;
  for (RowRange& range : kept_) {
    range = {std::max(range.begin, done) - done, range.end - done};
    held += range.end - range.begin;
  }
  out_.SetHeldBack(held);
}

void RunCutter::WriteChanged(RowRange run, std::string_view bytes, KeptRanges kept) {
  int64_t left = 0;
  ForEachWithin(run, kept, [&](int64_t /*first*/, int64_t count) { left += count; });
  const size_t width = DirectValueBytes(bytes);
  if (width == 0 || left < kMinSplicedRun) {
    ForEachWithin(
        run, kept, [&](int64_t first, int64_t count) { out_.Add(&values_[first], count); });
    return stream_.Drop(bytes.size());
  }
  out_.Flush();
  const std::array<uint8_t, kRunHeaderBytes> header{
      static_cast<uint8_t>((bytes[0] & 0xfe) | (left - 1) >> 8), static_cast<uint8_t>(left - 1)};
  out_.stream().Append(header.data(), header.size());
  size_t done = 0;
  ForEachWithin(run, kept, [&](int64_t first, int64_t count) {
    const size_t begin = kRunHeaderBytes + (first - run.begin) * width;
    stream_.Drop(begin - done);
    stream_.Keep(bytes.substr(begin, count * width));
    done = begin + count * width;
  });
  stream_.Drop(bytes.size() - done);
}

void RunCutter::Flush() {
  for (const RowRange& range : kept_) out_.Add(&values_[range.begin], range.end - range.begin);
  kept_.clear();
  out_.SetHeldBack(0);
}

}  // namespace skep::orc
