// STRING and VARCHAR.

#include <algorithm>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/format/orc/cut/value_cutter.h"
#include "storage/format/orc/write/text_range.h"

namespace skep::orc {
namespace {

// More is left to the reader, which has a memory budget.
constexpr uint64_t kMaxWindowBytes = 2 << 20;
constexpr uint32_t kMaxCutEntries = 1 << 14;

// Adjacent strings in the window of a stream.
struct TextWindow {
  TextWindow(const StoredColumn& column, StreamKind kind)
      : stream(column.Open(kind)),
        max_length(column.node.type.kind == TypeKind::kVarchar ? column.node.type.length
                                                               : kMaxWindowBytes) {}

  // Returns false if they are too long.
  absl::StatusOr<bool> Load(std::span<const int64_t> lengths) {
    offsets.resize(lengths.size() + 1);
    uint64_t total = 0;
    for (size_t i = 0; i < lengths.size(); ++i) {
      if (static_cast<uint64_t>(lengths[i]) > max_length) return false;
      offsets[i + 1] = static_cast<int32_t>(total += lengths[i]);
    }
    if (total > kMaxWindowBytes) return false;
    SKEP_RETURN_IF_ERROR(stream.Need(total));
    return true;
  }
  const char* bytes() const {
    return stream.available() == 0 ? "" : reinterpret_cast<const char*>(stream.data());
  }

  ByteStream stream;
  const uint64_t max_length;
  std::vector<int32_t> offsets;
};

class DirectTextCutter final : public ValueCutter {
 public:
  DirectTextCutter(const StoredColumn& column,
                   TextSink* sink,
                   OutStream* data,
                   IntEncoder* lengths,
                   TextRange* range)
      : texts_(column, StreamKind::kData),
        data_(&texts_.stream, data),
        lengths_(column.Open(StreamKind::kLength), Signedness::kUnsigned, lengths),
        sink_(sink),
        range_(range) {}

  absl::Status Seek(PositionCursor& positions) override {
    SKEP_RETURN_IF_ERROR(data_.Seek(positions));
    return lengths_.Seek(positions);
  }
  absl::StatusOr<bool> Read(int64_t count) override {
    SKEP_ASSIGN_OR_RETURN(const std::span<const int64_t> lengths, lengths_.Read(count));
    return texts_.Load(lengths);
  }
  absl::Status Cut(KeptRanges kept) override {
    const std::vector<int32_t>& offsets = texts_.offsets;
    for (; !kept.empty() && !sink_->is_direct(); kept = kept.subspan(1)) {
      const auto [begin, end] = kept.front();
      SKEP_RETURN_IF_ERROR(sink_->AppendTexts(texts_.bytes(), &offsets[begin], end - begin));
    }
    for (const auto& [begin, end] : kept) range_->Add(texts_.bytes(), &offsets[begin], end - begin);
    data_.Cut(kept, std::ssize(offsets) - 1, [&](int64_t i) { return offsets[i]; });
    lengths_.Cut(kept);
    return absl::OkStatus();
  }
  void Flush() override { lengths_.Flush(); }

 private:
  TextWindow texts_;
  StreamCutter data_;
  RunCutter lengths_;
  TextSink* const sink_;
  TextRange* const range_;
};

// The writer makes a new dictionary, so a string whose rows are all deleted leaves no trace.
class DictionaryCutter final : public ValueCutter {
 public:
  DictionaryCutter(const StoredColumn& column, TextSink* sink)
      : size_(column.encoding().dictionary_size),
        texts_(column, StreamKind::kDictionaryData),
        lengths_(column.Open(StreamKind::kLength), /*version2=*/true, Signedness::kUnsigned),
        data_(column.Open(StreamKind::kData), /*version2=*/true, Signedness::kUnsigned),
        sink_(sink) {}

  absl::Status Seek(PositionCursor& positions) override { return positions.Seek(data_); }
  absl::StatusOr<bool> Read(int64_t count) override {
    if (count > 0 && entries_.empty()) SKEP_RETURN_IF_ERROR(LoadEntries());
    indexes_.resize(count);
    SKEP_RETURN_IF_ERROR(data_.Next(indexes_.data(), count));
    return std::ranges::all_of(indexes_, [&](uint64_t index) { return index < entries_.size(); });
  }
  absl::Status Cut(KeptRanges kept) override {
    for (const auto& [begin, end] : kept) {
      SKEP_RETURN_IF_ERROR(
          sink_->AppendEntries(entries_, std::span(indexes_).subspan(begin, end - begin)));
    }
    return absl::OkStatus();
  }

 private:
  // Loads none if they are too long.
  absl::Status LoadEntries() {
    std::vector<int64_t> lengths(size_);
    SKEP_RETURN_IF_ERROR(lengths_.Next(lengths.data(), size_));
    SKEP_ASSIGN_OR_RETURN(const bool loaded, texts_.Load(lengths));
    for (size_t i = 0; loaded && i < size_; ++i)
      entries_.push_back({std::string_view(texts_.bytes() + texts_.offsets[i], lengths[i])});
    return absl::OkStatus();
  }

  const size_t size_;
  TextWindow texts_;
  IntDecoder lengths_, data_;
  TextSink* const sink_;
  std::vector<TextSink::Entry> entries_;
  std::vector<int64_t> indexes_;
};

}  // namespace

std::unique_ptr<ValueCutter> CutTexts(const StoredColumn& column,
                                      TextSink* sink,
                                      OutStream* data,
                                      IntEncoder* lengths,
                                      TextRange* range) {
  const Encoding& encoding = column.encoding();
  // Some writers leave out the padding of a CHAR.
  if (column.node.type.kind == TypeKind::kChar || !encoding.is_v2()) return nullptr;
  if (encoding.kind == EncodingKind::kDirectV2)
    return std::make_unique<DirectTextCutter>(column, sink, data, lengths, range);
  if (encoding.dictionary_size > kMaxCutEntries) return nullptr;
  return std::make_unique<DictionaryCutter>(column, sink);
}

}  // namespace skep::orc
