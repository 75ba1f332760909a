#include "storage/fs/read_ahead.h"

#include <algorithm>
#include <cstring>
#include <future>
#include <utility>

#include "storage/base/status_macros.h"

namespace skep::fs {
namespace {

constexpr int64_t kRequestBytes = 2 << 20;
constexpr int64_t kMaxGapBytes = 128 << 10;
constexpr size_t kMaxHeldBlocks = 16;

class ReadAheadFile final : public RandomAccessFile {
 public:
  ReadAheadFile(const RandomAccessFile& file, std::vector<ByteRange> ranges) : file_(file) {
    std::ranges::sort(ranges, {}, &ByteRange::begin);
    for (const ByteRange& range : ranges) AddBlocks(range);
    for (Block& block : blocks_) waiting_.push_back(&block);
    // The ranges are read side by side.
    std::ranges::stable_sort(waiting_, {}, &Block::progress);
    std::ranges::reverse(waiting_);
    FetchMore();
  }

  int64_t size() const override { return file_.size(); }
  const std::string& path() const override { return file_.path(); }

  absl::Status ReadAt(int64_t offset, int64_t length, void* out) const override {
    auto* to = static_cast<char*>(out);
    auto block = std::ranges::upper_bound(blocks_, offset, {}, &Block::end);
    for (; length > 0 && block != blocks_.end() && block->begin <= offset; ++block) {
      if (block->bytes == nullptr) {
        block->passed = true;
        break;
      }
      SKEP_RETURN_IF_ERROR(block->fetched.get());
      const int64_t count = std::min(length, block->end - offset);
      std::memcpy(to, block->bytes.get() + (offset - block->begin), count);
      to += count;
      offset += count;
      length -= count;
      if (block->continues && !block[-1].shared) Release(block[-1]);
    }
    return length == 0 ? absl::OkStatus() : file_.ReadAt(offset, length, to);
  }

 private:
  // What one request fetches.
  struct Block {
    int64_t begin = 0;
    int64_t end = 0;
    double progress = 0;     // the share of its range that comes before it
    bool continues = false;  // the range of the block before it
    bool shared = false;     // by several ranges
    bool passed = false;
    std::unique_ptr<char[]> bytes = nullptr;
    std::shared_future<absl::Status> fetched = {};  // last, so that it is awaited first
  };

  void AddBlocks(ByteRange range) {
    if (!blocks_.empty()) {
      Block& last = blocks_.back();
      range.begin = std::max(range.begin, last.end);
      if (!last.continues && range.begin - last.end <= kMaxGapBytes &&
          range.end - last.begin <= kRequestBytes) {
        last.end = std::max(last.end, range.end);
        last.shared = true;
        return;
      }
    }
    for (int64_t at = range.begin; at < range.end; at += kRequestBytes) {
      blocks_.push_back({.begin = at,
                         .end = std::min(at + kRequestBytes, range.end),
                         .progress = static_cast<double>(at - range.begin) /
                                     static_cast<double>(range.end - range.begin),
                         .continues = at > range.begin});
    }
  }

  void FetchMore() const {
    for (; !waiting_.empty() && held_ < kMaxHeldBlocks; waiting_.pop_back()) {
      Block& block = *waiting_.back();
      if (block.passed) continue;
      ++held_;
      block.bytes = std::make_unique_for_overwrite<char[]>(block.end - block.begin);
      // If no thread can be started, the read is deferred until it is needed.
      block.fetched = std::async([&file = file_, &block] {
        return file.ReadAt(block.begin, block.end - block.begin, block.bytes.get());
      });
    }
  }

  void Release(Block& block) const {
    if (block.bytes == nullptr) return;
    block.fetched = {};
    block.bytes.reset();
    --held_;
    FetchMore();
  }

  const RandomAccessFile& file_;
  mutable std::vector<Block> blocks_;    // ascending
  mutable std::vector<Block*> waiting_;  // the next to be fetched is last
  mutable size_t held_ = 0;
};

}  // namespace

std::unique_ptr<RandomAccessFile> ReadAhead(const RandomAccessFile& file,
                                            std::vector<ByteRange> ranges) {
  return std::make_unique<ReadAheadFile>(file, std::move(ranges));
}

}  // namespace skep::fs
