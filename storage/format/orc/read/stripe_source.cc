#include "storage/format/orc/read/stripe_source.h"

#include <utility>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/orc/checksums.h"
#include "storage/format/orc/encoding/wire_scan.h"
#include "storage/model/errors.h"

namespace skep::orc {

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
  spec.file = file_;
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
