#include "storage/format/orc/read/stripe_source.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/orc/checksums.h"
#include "storage/format/orc/encoding/wire_scan.h"
#include "storage/fs/location.h"
#include "storage/fs/read_ahead.h"
#include "storage/model/errors.h"

namespace skep::orc {
namespace {

// A stripe whose wanted streams lie within this many bytes is read at once.
constexpr uint64_t kSmallStripe = 4 << 20;

bool HoldsValues(const StreamRange& stream) {
  return stream.kind != StreamKind::kRowIndex && stream.kind != StreamKind::kBloomFilter &&
         stream.kind != StreamKind::kBloomFilterUtf8;
}

// Assumes that all rows take the same space. A wrong guess only costs another request.
void AddLikelyRanges(const StreamRange& stream,
                     std::span<const StripeSource::Portion> portions,
                     std::vector<fs::ByteRange>* ranges) {
  constexpr double kMargin = 320 << 10;  // for a chunk, and for the block of a checksum
  const auto length = static_cast<double>(stream.length);
  const auto offset_of = [&](double position) {
    return static_cast<int64_t>(stream.offset) +
           static_cast<int64_t>(std::clamp(position, 0.0, length));
  };
  if (!HoldsValues(stream) || stream.kind == StreamKind::kDictionaryData)
    return ranges->push_back({offset_of(0), offset_of(length)});
  const size_t first = ranges->size();
  for (const auto& [begin, end] : portions) {
    const int64_t from = offset_of(begin * length - kMargin);
    if (ranges->size() == first || ranges->back().end < from) ranges->push_back({from});
    ranges->back().end = offset_of(end * length + 2 * kMargin);
  }
}

}  // namespace

StripeSource::StripeSource(const fs::RandomAccessFile& file, const Tail& tail, StripeLayout layout)
    : file_(&file), tail_(&tail), layout_(std::move(layout)) {
  constexpr size_t kLeastIndexMemory = 16 << 20;
  constexpr size_t kLeastDictionaryMemory = 256 << 20;
  uint64_t index_bytes = 0, bytes = 0;
  for (size_t i = 0; i < layout_.streams.size(); ++i) {
    const StreamRange& stream = layout_.streams[i];
    streams_.emplace(KeyOf(stream.column, stream.kind), i);
    if (stream.kind >= StreamKind::kRowIndex) index_bytes += stream.length;
    bytes += stream.length;
  }
  index_memory_ = kLeastIndexMemory + MemoryFor(index_bytes);
  dictionaries_.Start(kLeastDictionaryMemory + MemoryFor(bytes));
}

bool StripeSource::Lists(uint32_t column, StreamKind kind) const {
  return streams_.contains(KeyOf(column, kind));
}

uint64_t StripeSource::StreamLength(uint32_t column, StreamKind kind) const {
  const auto at = streams_.find(KeyOf(column, kind));
  return at == streams_.end() ? 0 : layout_.streams[at->second].length;
}

uint64_t StripeSource::OffsetOf(uint32_t column) const {
  if (const StreamRange* data = layout_.Find(column, StreamKind::kData)) return data->offset;
  return layout_.streams.empty() ? 0 : layout_.streams.front().offset;
}

ByteStream StripeSource::Open(const PlanNode& node, StreamKind kind) const {
  StreamSpec spec;
  spec.file = read_ahead_ != nullptr ? read_ahead_.get() : file_;
  spec.compression = tail_->compression;
  spec.block_size = tail_->block_size;
  spec.column = node.name;
  if (const auto at = streams_.find(KeyOf(node.column, kind)); at != streams_.end()) {
    const StreamRange& stream = layout_.streams[at->second];
    spec.offset = stream.offset;
    spec.length = stream.length;
    spec.checksums = layout_.ChecksumsOf(stream);
    if (loaded_ != nullptr && stream.offset >= loaded_at_ &&
        stream.offset + stream.length + ByteStream::kSlack <= loaded_at_ + loaded_->size()) {
      spec.loaded = loaded_;
      spec.loaded_at = loaded_at_;
    }
  }
  return ByteStream(std::move(spec));
}

absl::StatusOr<WriterZone> StripeSource::ZoneFor(const PlanNode& node) const {
  const std::string& name =
      layout_.writer_zone.empty() ? tail_->time_defaults.zone : layout_.writer_zone;
  absl::StatusOr<WriterZone> zone = WriterZone::Load(name);
  if (zone.ok()) return zone;
  return MakeError(ErrorReason::kNotSupported,
                   path() + ": column " + node.name + ": " + MessageOf(zone.status()),
                   {{"path", path()}, {"column", node.name}, {"what", name}});
}

absl::Status StripeSource::WillRead(std::vector<uint32_t> columns,
                                    std::span<const Portion> portions) {
  std::ranges::sort(columns);
  double share = 0;
  for (const Portion& portion : portions) share += portion.end - portion.begin;
  const bool remote = fs::IsUri(path());
  std::vector<fs::ByteRange> ranges;
  uint64_t begin = UINT64_MAX, end = 0, bytes = 0;
  for (const StreamRange& stream : layout_.streams) {
    if (stream.length == 0 || !std::ranges::binary_search(columns, stream.column)) continue;
    if (remote && (HoldsValues(stream) || (share < 1 && stream.kind == StreamKind::kRowIndex)))
      AddLikelyRanges(stream, portions, &ranges);
    if (!HoldsValues(stream)) continue;
    begin = std::min(begin, stream.offset);
    end = std::max(end, stream.offset + stream.length);
    bytes += static_cast<uint64_t>(share * static_cast<double>(stream.length));
  }
  if (begin < end && end - begin <= kSmallStripe && end - begin <= 2 * bytes)
    return Load(begin, end);
  if (remote) read_ahead_ = fs::ReadAhead(*file_, std::move(ranges));
  return absl::OkStatus();
}

absl::Status StripeSource::Load(uint64_t begin, uint64_t end) {
  auto bytes =
      std::make_shared<std::string>(static_cast<size_t>(end - begin) + ByteStream::kSlack, '\0');
  SKEP_RETURN_IF_ERROR(
      file_->ReadAt(static_cast<int64_t>(begin), static_cast<int64_t>(end - begin), bytes->data()));
  for (const StreamRange& stream : layout_.streams) {
    if (layout_.checksums.empty() || stream.offset < begin || stream.offset + stream.length > end)
      continue;
    const auto stored = std::string_view(*bytes).substr(stream.offset - begin, stream.length);
    // The streams then read for themselves, and fail only if they need the damaged block.
    if (FindDamagedBlock(layout_.ChecksumsOf(stream), 0, stored) >= 0) return absl::OkStatus();
  }
  loaded_ = std::move(bytes);
  loaded_at_ = begin;
  return absl::OkStatus();
}

}  // namespace skep::orc
