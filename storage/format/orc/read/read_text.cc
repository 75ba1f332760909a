// Columns of strings, chars, varchars and binaries, direct and with dictionaries.

#include <algorithm>
#include <cstring>
#include <limits>
#include <numeric>
#include <string_view>
#include <utility>

#include <arrow/type.h>

#include "storage/base/status_macros.h"
#include "storage/base/vectorized.h"
#include "storage/base/utf8.h"
#include "storage/format/orc/read/column_reader.h"
#include "storage/format/orc/read/spread.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

constexpr int64_t kMostTextBytes = std::numeric_limits<int32_t>::max();

// Copies a value that is mostly short; both sides have slack behind them.
void CopyShort(const uint8_t* from, size_t length, uint8_t* to) {
  static_assert(ByteStream::kSlack >= 16);
  if (length <= 16) {
    std::memcpy(to, from, 16);
  } else {
    std::memcpy(to, from, length);
  }
}

// Returns false if an index is not below `limit`.
SKEP_VECTORIZED bool NarrowIndexes(const int64_t* __restrict indexes,
                                   int64_t count,
                                   uint64_t limit,
                                   uint8_t* __restrict out) {
  uint64_t outside = 0;  // in the top bit
  for (int64_t i = 0; i < count; ++i) {
    const auto index = static_cast<uint64_t>(indexes[i]);
    outside |= index | (limit - 1 - index);
    out[i] = static_cast<uint8_t>(index);
  }
  return outside >> 63 == 0;
}

// Values of CHAR(n) are padded to n characters, those of VARCHAR(n) cut to it (TY-8); most need
// neither.
class CharacterFitter {
 public:
  explicit CharacterFitter(const HiveType& type)
      : pads_(type.kind == TypeKind::kChar),
        cuts_(pads_ || type.kind == TypeKind::kVarchar),
        width_(type.length) {}

  // `lengths[i]` bytes each, one after another in `bytes`.
  bool Fits(const int64_t* lengths, int64_t count, const uint8_t* bytes) const {
    if (!cuts_) return true;
    for (int64_t i = 0; i < count; bytes += lengths[i++]) {
      if (lengths[i] <= width_ && !pads_) continue;
      const int64_t characters = CharacterCount(View(bytes, lengths[i]));
      if (pads_ ? characters != width_ : characters > width_) return false;
    }
    return true;
  }

  // At most this many bytes after Fit.
  int64_t MostBytes(int64_t count, int64_t total) const {
    return pads_ ? total + count * width_ : total;
  }

  // Fits the values into `out`; returns their bytes.
  int64_t Fit(int64_t* lengths, int64_t count, const uint8_t* bytes, uint8_t* out) const {
    const uint8_t* const begin = out;
    for (int64_t i = 0; i < count; ++i) {
      const std::string_view value = View(bytes, lengths[i]);
      bytes += lengths[i];
      const std::string_view cut = CharacterPrefix(value, width_);
      std::memcpy(out, cut.data(), cut.size());
      out += cut.size();
      lengths[i] = static_cast<int64_t>(cut.size());
      if (!pads_) continue;
      const int64_t missing = width_ - CharacterCount(cut);
      std::memset(out, ' ', static_cast<size_t>(missing));
      out += missing;
      lengths[i] += missing;
    }
    return out - begin;
  }

 private:
  static std::string_view View(const uint8_t* bytes, int64_t length) {
    return {reinterpret_cast<const char*>(bytes), static_cast<size_t>(length)};
  }

  bool pads_;
  bool cuts_;
  int64_t width_;
};

class TextReader : public ColumnReader {
 public:
  TextReader(StripeSource& source, const PlanNode& node)
      : ColumnReader(source, node),
        fitter_(node.type),
        lengths_(OpenInts(StreamKind::kLength, Signedness::kUnsigned)) {}

 protected:
  // The sum of `count` lengths, which `left` bytes may be there for.
  absl::StatusOr<int64_t> Sum(const int64_t* lengths, int64_t count, uint64_t left) const {
    uint64_t sum = 0, any = 0;
    for (int64_t i = 0; i < count; ++i) {
      any |= static_cast<uint64_t>(lengths[i]);
      sum += static_cast<uint64_t>(lengths[i]);
    }
    if (any > kMostTextBytes || sum > left) {
      return lengths_.stream().Bad("lengths of more than the stripe can hold");
    }
    return static_cast<int64_t>(sum);
  }

  // Before that many bytes are asked for: Arrow's offsets end at 2 GiB.
  absl::Status CheckTotal(int64_t bytes) const {
    return bytes <= kMostTextBytes ? absl::OkStatus() : NewBuffer(bytes).status();
  }

  // The array of `values`, which have `lengths`; padded and cut unless they `fit` their type.
  absl::StatusOr<Data> Texts(const Slots& slots,
                             int64_t* lengths,
                             std::shared_ptr<arrow::Buffer> values,
                             bool fit) const {
    if (!fit) {
      const int64_t most = fitter_.MostBytes(slots.count, values->size());
      SKEP_RETURN_IF_ERROR(CheckTotal(most));
      SKEP_ASSIGN_OR_RETURN(auto fitted, NewBuffer(most));
      fitter_.Fit(lengths, slots.count, values->data(), fitted->mutable_data());
      values = std::move(fitted);
    }
    SKEP_ASSIGN_OR_RETURN(auto offsets, Offsets(slots, lengths));
    return Array(slots, {std::move(offsets), std::move(values)});
  }

  const CharacterFitter fitter_;
  IntDecoder lengths_;
};

class DirectReader final : public TextReader {
 public:
  DirectReader(StripeSource& source, const PlanNode& node)
      : TextReader(source, node), bytes_(source.Open(node, StreamKind::kData)) {
    Track(&bytes_);
    Track(&lengths_);
  }

 protected:
  absl::StatusOr<Data> ReadValues(const Slots& slots) override {
    SKEP_RETURN_IF_ERROR(Grow(&scratch_, slots.count));
    int64_t* lengths = scratch_.data();
    SKEP_RETURN_IF_ERROR(lengths_.Next(lengths, static_cast<size_t>(slots.count)));
    int64_t total = 0;
    if (slots.count > 0) {
      SKEP_ASSIGN_OR_RETURN(total, Sum(lengths, slots.count, bytes_.MostLeft()));
    }
    SKEP_RETURN_IF_ERROR(CheckTotal(total));
    SKEP_ASSIGN_OR_RETURN(auto values, NewBuffer(total));
    SKEP_RETURN_IF_ERROR(bytes_.Read(values->mutable_data(), static_cast<size_t>(total)));
    const bool fit = fitter_.Fits(lengths, slots.count, values->data());
    return Texts(slots, lengths, std::move(values), fit);
  }

  absl::Status SkipValues(uint64_t count) override {
    constexpr uint64_t kPiece = 4096;
    scratch_.resize(std::max<size_t>(scratch_.size(), std::min(count, kPiece)));
    while (count > 0) {
      const auto piece = static_cast<int64_t>(std::min(count, kPiece));
      SKEP_RETURN_IF_ERROR(lengths_.Next(scratch_.data(), static_cast<size_t>(piece)));
      SKEP_ASSIGN_OR_RETURN(const int64_t total,
                            Sum(scratch_.data(), piece, std::numeric_limits<uint64_t>::max()));
      SKEP_RETURN_IF_ERROR(bytes_.Skip(static_cast<uint64_t>(total)));
      count -= static_cast<uint64_t>(piece);
    }
    return absl::OkStatus();
  }

 private:
  ByteStream bytes_;
  std::vector<int64_t> scratch_;
};

class DictionaryReader final : public TextReader {
 public:
  DictionaryReader(StripeSource& source, const PlanNode& node)
      : TextReader(source, node), indexes_(OpenInts(StreamKind::kData, Signedness::kUnsigned)) {
    Track(&indexes_);
  }

 protected:
  absl::StatusOr<Data> ReadValues(const Slots& slots) override {
    SKEP_RETURN_IF_ERROR(Grow(&scratch_, slots.count));
    if (slots.count > 0 && !loaded_) SKEP_RETURN_IF_ERROR(LoadDictionary());
    SKEP_RETURN_IF_ERROR(indexes_.Next(scratch_.data(), static_cast<size_t>(slots.count)));
    if (node().keeps_dictionary && IsSmall()) return Encoded(slots, scratch_.data());
    return slots.selected.empty() ? Expand(slots, scratch_.data())
                                  : ExpandSelected(slots, scratch_.data());
  }

  absl::Status SkipValues(uint64_t count) override { return indexes_.Skip(count); }

 private:
  uint64_t entries() const { return starts_.empty() ? 0 : starts_.size() - 1; }
  // Small enough to be copied with every few thousand rows.
  bool IsSmall() const {
    constexpr int64_t kSmallBytes = 8 << 10;
    return entries() > 0 && entries() <= UINT8_MAX &&
           fitter_.MostBytes(static_cast<int64_t>(entries()), starts_.back()) <= kSmallBytes;
  }
  absl::Status PastTheEnd() const {
    return indexes_.stream().Bad("a value past the end of its dictionary");
  }

  absl::StatusOr<Data> Encoded(const Slots& slots, const int64_t* indexes) {
    if (entry_array_ == nullptr) {
      std::vector<int64_t> all(entries());
      std::iota(all.begin(), all.end(), 0);
      SKEP_ASSIGN_OR_RETURN(entry_array_, Expand(Slots::All(std::ssize(all)), all.data()));
    }
    SKEP_ASSIGN_OR_RETURN(auto buffer, NewBuffer(slots.length));
    uint8_t* const bytes = buffer->mutable_data();
    if (!NarrowIndexes(indexes, slots.count, entries(), bytes)) return PastTheEnd();
    if (slots.valid != nullptr) Spread(bytes, slots.length, slots.bits(), slots.count);
    Data data = Array(slots, {std::move(buffer)});
    data->type = arrow::dictionary(arrow::uint8(), type());
    data->dictionary = entry_array_;
    return data;
  }

  // The other rows become null.
  absl::StatusOr<Data> ExpandSelected(const Slots& slots, int64_t* indexes) {
    Slots fewer{.length = slots.length};
    SKEP_ASSIGN_OR_RETURN(fewer.valid, NewBuffer(BitmapBytes(slots.length)));
    uint8_t* const valid = fewer.valid->mutable_data();
    std::fill_n(valid, BitmapBytes(slots.length), 0);
    for (const uint32_t row : slots.selected) {
      if (slots.valid == nullptr || BitAt(slots.bits(), row)) valid[row / 8] |= 1 << row % 8;
    }
    for (const uint32_t value : slots.SelectedValues()) indexes[fewer.count++] = indexes[value];
    return Expand(fewer, indexes);
  }

  // `places` holds indexes, and then where their entries start.
  absl::StatusOr<Data> Expand(const Slots& slots, int64_t* const places) {
    SKEP_RETURN_IF_ERROR(Grow(&lengths_of_values_, slots.count));
    // Locals, because a store of bytes makes the compiler load every member again.
    const int64_t count = slots.count;
    int64_t* const lengths = lengths_of_values_.data();
    const int64_t* const starts = starts_.data();
    const uint8_t* const dictionary = dictionary_.get();
    const uint64_t limit = entries();
    int64_t total = 0;
    for (int64_t i = 0; i < count; ++i) {
      const auto index = static_cast<uint64_t>(places[i]);
      if (index >= limit) return PastTheEnd();
      const int64_t start = starts[index], length = starts[index + 1] - start;
      places[i] = start;
      lengths[i] = length;
      total += length;
    }
    SKEP_RETURN_IF_ERROR(CheckTotal(total));
    SKEP_ASSIGN_OR_RETURN(auto values, NewBuffer(total));
    uint8_t* out = values->mutable_data();
    for (int64_t i = 0; i < count; ++i) {
      const auto length = static_cast<size_t>(lengths[i]);
      CopyShort(dictionary + places[i], length, out);
      out += length;
    }
    return Texts(slots, lengths, std::move(values), entries_fit_);
  }

  absl::Status LoadDictionary() {
    const auto entries = static_cast<int64_t>(source().encoding(node().column).dictionary_size);
    ByteStream bytes = source().Open(node(), StreamKind::kDictionaryData);
    // Entries are distinct: at most one of them is empty. And they are kept, 16 bytes each beside
    // their text, for the whole stripe.
    if (static_cast<uint64_t>(std::max<int64_t>(entries, 1) - 1) > bytes.MostLeft() ||
        !source().dictionaries().Take(16 * static_cast<uint64_t>(entries))) {
      return Damaged("a dictionary of " + std::to_string(entries) +
                     " entries without the bytes for them");
    }
    std::vector<int64_t> lengths;
    constexpr int64_t kPiece = 1 << 16;  // a hostile count must not allocate by itself
    while (static_cast<int64_t>(lengths.size()) < entries) {
      const auto have = lengths.size();
      lengths.resize(static_cast<size_t>(
          std::min(entries, static_cast<int64_t>(have) + std::max<int64_t>(kPiece, have))));
      SKEP_RETURN_IF_ERROR(lengths_.Next(lengths.data() + have, lengths.size() - have));
    }
    SKEP_ASSIGN_OR_RETURN(int64_t total, Sum(lengths.data(), entries, bytes.MostLeft()));
    if (!source().dictionaries().Take(static_cast<uint64_t>(total))) {
      return Damaged("dictionaries too large for their stripe");
    }
    dictionary_ =
        std::make_unique_for_overwrite<uint8_t[]>(static_cast<size_t>(total) + ByteStream::kSlack);
    SKEP_RETURN_IF_ERROR(bytes.Read(dictionary_.get(), static_cast<size_t>(total)));
    entries_fit_ = fitter_.Fits(lengths.data(), entries, dictionary_.get());
    starts_.resize(static_cast<size_t>(entries) + 1);
    int64_t at = 0;
    for (size_t i = 0; i < lengths.size(); ++i) starts_[i + 1] = at += lengths[i];
    loaded_ = true;
    return absl::OkStatus();
  }

  IntDecoder indexes_;
  bool loaded_ = false;
  bool entries_fit_ = true;                // padding is left to the batches, which have a budget
  std::unique_ptr<uint8_t[]> dictionary_;  // kSlack bytes behind the last entry
  std::vector<int64_t> starts_;            // of each entry, and the end
  Data entry_array_;                       // made at the first use
  std::vector<int64_t> scratch_;
  std::vector<int64_t> lengths_of_values_;
};

}  // namespace

ColumnReaderOr MakeTextReader(StripeSource& source, const PlanNode& node) {
  if (source.encoding(node.column).is_dictionary()) {
    return std::unique_ptr<ColumnReader>(new DictionaryReader(source, node));
  }
  return std::unique_ptr<ColumnReader>(new DirectReader(source, node));
}

}  // namespace skep::orc
