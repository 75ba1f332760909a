#include "storage/format/orc/read/faulty_index.h"

#include <memory>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/format/orc/read/row_index.h"
#include "storage/format/orc/write/tail_writer.h"
#include "storage/format/orc/write/writer.h"
#include "storage/fs/location.h"
#include "storage/fs/read_ahead.h"

namespace skep::orc {
namespace {

bool BeginsBehindAStream(const StripeSource& source, uint32_t column, const RowGroup& group) {
  const bool compressed = source.tail().compression != Compression::kNone;
  std::vector<IndexedStream> streams = IndexedStreamsOf(
      source.tail().types[column].type.kind, source.encoding(column).kind, compressed);
  if (source.Lists(column, StreamKind::kPresent))
    streams.insert(streams.begin(), {StreamKind::kPresent, PositionCursor::OfBits(compressed)});
  size_t at = 0;
  for (const auto& [kind, numbers] : streams) {
    const uint64_t length = source.StreamLength(column, kind);
    if (length > 0 && at < group.positions.size() && group.positions[at] >= length) return true;
    at += numbers;
  }
  return false;
}

bool CanHaveFaultyIndex(const Tail& tail, size_t stripe) {
  const uint32_t stride = tail.row_index_stride.value_or(0);
  const bool corrected_writer = tail.checksum && !tail.software_version.empty();
  return !corrected_writer && stride > 0 && tail.stripes[stripe].rows > stride;
}

}  // namespace

bool HasFaultyIndex(const fs::RandomAccessFile& file,
                    const Tail& tail,
                    size_t stripe,
                    const StripeLayout& layout) {
  if (!CanHaveFaultyIndex(tail, stripe)) return false;
  std::vector<fs::ByteRange> ranges;
  for (const StreamRange& stream : layout.streams) {
    if (stream.kind != StreamKind::kRowIndex || stream.length == 0) continue;
    ranges.push_back(
        {static_cast<int64_t>(stream.offset), static_cast<int64_t>(stream.offset + stream.length)});
  }
  const auto ahead = fs::IsUri(file.path()) ? fs::ReadAhead(file, ranges) : nullptr;
  StripeSource source(ahead != nullptr ? *ahead : file, tail, layout);
  const size_t groups = (tail.stripes[stripe].rows - 1) / tail.row_index_stride.value_or(1) + 1;
  const size_t memory = source.index_memory();
  for (uint32_t column = 0; column < tail.types.size(); ++column) {
    StripeIndexes indexes;
    source.index_memory() = memory;
    if (!ReadIndexes(source, {.column = column}, /*below=*/false, groups, &indexes)) return true;
    if (BeginsBehindAStream(source, column, indexes.at(column).back())) return true;
  }
  return false;
}

absl::StatusOr<bool> WasWrittenWithFaultyIndex(const fs::RandomAccessFile& file, const Tail& tail) {
  // A compaction of Hive 3's decimals takes Hive's writer code, but it names a calendar.
  const bool disguised = HasUnreliableDecimalBounds(tail) && tail.calendar != Calendar::kUnknown;
  if (tail.writer != kSkepWriter && !disguised) return false;
  for (size_t stripe = 0; stripe < tail.stripes.size(); ++stripe) {
    if (!CanHaveFaultyIndex(tail, stripe)) continue;
    SKEP_ASSIGN_OR_RETURN(const StripeLayout layout, ReadStripeLayout(file, tail, stripe));
    if (HasFaultyIndex(file, tail, stripe, layout)) return true;
  }
  return false;
}

}  // namespace skep::orc
