#include "storage/format/orc/encoding/out_stream.h"

#include <algorithm>
#include <utility>

namespace skep::orc {

namespace {

constexpr size_t kPartBytes = 32 << 10;
constexpr size_t kFirstBlockBytes = 512;
constexpr size_t kProbeBytes = 8 << 10;
constexpr uint64_t kMostSampledBlocks = 16;

}  // namespace

void OutStream::Append(const void* bytes, size_t count) {
  const auto* from = static_cast<const char*>(bytes);
  if (compressor_->compression() == Compression::kNone) {
    part_.append(from, count);
    EndPart();
    return;
  }
  while (count > 0) {
    const size_t part = std::min(count, block_size_ - block_.size());
    Grow(block_.size() + part);
    block_.insert(block_.end(), from, from + part);
    from += part;
    count -= part;
    if (block_.size() == block_size_) EndBlock();
  }
}

void OutStream::Grow(size_t count) {
  if (count <= block_.capacity()) return;
  block_.reserve(std::min(block_size_, std::max(kFirstBlockBytes, count + count / 4)));
}

bool OutStream::Compress(std::string_view block, std::string* out) {
  const size_t before = out->size();
  if (absl::Status status = compressor_->Append(block, out); !status.ok()) failure_ = status;
  // Every later read would pay for inflating a block that is hardly smaller.
  if (block.size() < kProbeBytes || out->size() - before < block.size() - block.size() / 8)
    return true;
  out->resize(before);
  return false;
}

void OutStream::EndBlock() {
  const std::string_view block(block_.data(), block_.size());
  // Random bytes are the slowest to compress. After a block of them, a sample decides. A sample
  // misses repeats that lie far apart, so now and then a whole block is tried again.
  std::string sample;
  const bool hopeless = stored_blocks_ % kMostSampledBlocks != 0 &&
                        block.size() >= 4 * kProbeBytes &&
                        !Compress(block.substr(block.size() - kProbeBytes), &sample);
  if (hopeless || !Compress(block, &part_)) {
    compressor_->AppendStored(block, &part_);
    ++stored_blocks_;
  } else {
    stored_blocks_ = 0;
  }
  block_.clear();
  EndPart();
}

void OutStream::EndPart() {
  if (part_.size() < kPartBytes) return;
  part_.shrink_to_fit();
  full_length_ += part_.size();
  full_.push_back(std::move(part_));
  part_.clear();
}

std::vector<std::string_view> OutStream::parts() const {
  std::vector<std::string_view> parts(full_.begin(), full_.end());
  if (!part_.empty()) parts.push_back(part_);
  return parts;
}

std::string OutStream::ToString() const {
  std::string out;
  for (const std::string_view part : parts()) out += part;
  return out;
}

void OutStream::AddPosition(Positions* out) const {
  out->push_back(length());
  if (compressor_->compression() != Compression::kNone) out->push_back(block_.size());
}

absl::Status OutStream::Finish() {
  if (!block_.empty()) EndBlock();
  return failure_;
}

void OutStream::Clear() {
  // What one stripe needed the next one needs too, but a writer between stripes should be small.
  std::vector<std::string>().swap(full_);  // an assignment of {} would keep the capacity
  full_length_ = 0;
  std::string().swap(part_);
  std::vector<char>().swap(block_);
  failure_ = absl::OkStatus();
}

}  // namespace skep::orc
