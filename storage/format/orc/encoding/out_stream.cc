#include "storage/format/orc/encoding/out_stream.h"

#include <algorithm>
#include <utility>

namespace skep::orc {

namespace {

constexpr size_t kPartBytes = 32 << 10;
constexpr size_t kFirstBlockBytes = 512;
constexpr size_t kProbeBytes = 8 << 10;
constexpr uint64_t kMostSampledBlocks = 16;

// Every later read would pay for inflating a block that is hardly smaller.
bool HasShrunk(size_t size, size_t compressed) {
  return compressed > 0 && compressed < size - size / 8;
}

}  // namespace

void OutStream::Append(const void* bytes, size_t count) {
  const auto* from = static_cast<const char*>(bytes);
  if (compressor_->compression() == Compression::kNone) {
    part_.append(from, count);
    EndPart();
    return;
  }
  arrival_.intact = false;
  while (count > 0) {
    const size_t part = std::min(count, block_size_ - block_.size());
    Grow(block_.size() + part);
    block_.insert(block_.end(), from, from + part);
    from += part;
    count -= part;
    if (block_.size() == block_size_) EndBlock();
  }
}

void OutStream::AppendFrom(const std::shared_ptr<const SourceChunk>& chunk,
                           size_t offset,
                           std::string_view bytes) {
  if (chunk != arrival_.chunk) {
    const bool aligns = offset == 0 && IsWorthKeeping(*chunk);
    if (aligns && !block_.empty()) EndBlock();
    arrival_ = {.chunk = chunk, .intact = aligns};
  }
  if (std::exchange(arrival_.end, offset + bytes.size()) != offset) ++arrival_.gaps;
  arrival_.bytes += bytes.size();
  const bool intact = arrival_.intact && arrival_.gaps == 0;
  if (intact && arrival_.end == chunk->size) {
    end_of_last_chunk_ = {.chunk = length(), .offset = chunk->size};
    part_ += chunk->compressed;
    block_.clear();
    return EndPart();
  }
  if (chunk->size >= block_size_ / 2 && !HasShrunk(chunk->size, chunk->compressed.size()))
    incompressible_ += bytes.size();
  Append(bytes);
  arrival_.intact = intact;
}

// Keeping a chunk ends the current block early, before it is known that the chunk arrives whole.
bool OutStream::IsWorthKeeping(const SourceChunk& chunk) const {
  const size_t compressed = chunk.compressed.size();
  // Java fetches two blocks from a position. They must cover a short chunk and its neighbours.
  if (chunk.size > block_size_ || compressed + kProbeBytes > block_size_) return false;
  if (chunk.size < kProbeBytes || !HasShrunk(chunk.size, compressed)) return false;
  if (arrival_.chunk != nullptr && (arrival_.gaps > 2 || arrival_.bytes < arrival_.chunk->size / 2))
    return false;
  return chunk.size >= block_size_ / 2 || MatchesRatio(chunk.size, compressed);
}

// A far better ratio means that the data has changed, and so proves nothing.
bool OutStream::MatchesRatio(size_t size, size_t compressed) const {
  const double ratio = static_cast<double>(compressed) / static_cast<double>(size);
  return ratio <= 1.02 * ratio_ && ratio >= 0.85 * ratio_;
}

void OutStream::Grow(size_t count) {
  if (count <= block_.capacity()) return;
  block_.reserve(std::min(block_size_, std::max(kFirstBlockBytes, count + count / 4)));
}

bool OutStream::Compress(std::string_view block, std::string* out) {
  const size_t before = out->size();
  if (absl::Status status = compressor_->Append(block, out); !status.ok()) failure_ = status;
  if (HasShrunk(block.size(), out->size() - before)) return true;
  out->resize(before);
  return false;
}

// Appends nothing and returns false unless it does as well as the full window, which is measured
// again now and then.
bool OutStream::CompressWithShortWindow(std::string_view block) {
  if (blocks_++ % kMostSampledBlocks == 0) return short_window_failed_ = false;
  if (short_window_failed_ || stored_blocks_ > 0 || !compressor_->HasShortWindow(block.size()))
    return false;
  const size_t before = part_.size();
  failure_.Update(compressor_->Append(block, &part_, Window::kShort));
  short_window_failed_ = !MatchesRatio(block.size(), part_.size() - before);
  if (short_window_failed_) part_.resize(before);
  return !short_window_failed_;
}

void OutStream::CompressOrStore(std::string_view block) {
  // Random bytes are the slowest to compress. After a block of them, a sample decides. A sample
  // misses repeats that lie far apart, so now and then a whole block is tried again.
  std::string sample;
  const bool hopeless = stored_blocks_ % kMostSampledBlocks != 0 &&
                        block.size() >= 4 * kProbeBytes &&
                        !Compress(block.substr(block.size() - kProbeBytes), &sample);
  const size_t before = part_.size();
  if (hopeless || !Compress(block, &part_)) {
    compressor_->AppendStored(block, &part_);
    ++stored_blocks_;
  } else {
    stored_blocks_ = 0;
  }
  if (block.size() >= block_size_ / 2)
    ratio_ = static_cast<double>(part_.size() - before) / static_cast<double>(block.size());
}

void OutStream::EndBlock() {
  const std::string_view block(block_.data(), block_.size());
  end_of_last_chunk_ = {.chunk = length(), .offset = block.size()};
  if (std::exchange(incompressible_, 0) > block.size() - block.size() / 8) {
    compressor_->AppendStored(block, &part_);
  } else if (!CompressWithShortWindow(block)) {
    CompressOrStore(block);
  }
  block_.clear();
  EndPart();
}

void OutStream::EndPart() {
  if (part_.size() < kPartBytes) return;
  part_.shrink_to_fit();
  full_length_ += part_.size();
  full_.push_back(std::make_shared<std::string>(std::move(part_)));
  part_.clear();
}

std::vector<SharedBytes> OutStream::parts() const {
  std::vector<SharedBytes> parts = full_;
  if (!part_.empty()) parts.push_back(std::make_shared<std::string>(part_));
  return parts;
}

std::string OutStream::ToString() const {
  std::string out;
  for (const SharedBytes& part : parts()) out += *part;
  return out;
}

void OutStream::AddPosition(Positions* out) const {
  if (compressor_->compression() == Compression::kNone) {
    last_position_ = length();
    return out->push_back(last_position_);
  }
  out->push_back(block_.empty() ? end_of_last_chunk_.chunk : length());
  out->push_back(block_.empty() ? end_of_last_chunk_.offset : block_.size());
}

absl::Status OutStream::Finish() {
  if (!block_.empty()) EndBlock();
  // Java cannot seek to the end (RI-6). Two zeros are a whole run, should a reader look ahead.
  if (last_position_ > 0 && last_position_ == length()) part_.append(2, '\0');
  return failure_;
}

void OutStream::Clear() {
  // What one stripe needed the next one needs too, but a writer between stripes should be small.
  std::vector<SharedBytes>().swap(full_);  // an assignment of {} would keep the capacity
  full_length_ = 0;
  std::string().swap(part_);
  std::vector<char>().swap(block_);
  end_of_last_chunk_ = {};
  last_position_ = 0;
  arrival_ = {};
  failure_ = absl::OkStatus();
}

}  // namespace skep::orc
