#include "storage/format/orc/read/column_reader.h"

#include <algorithm>
#include <bit>
#include <utility>

#include <arrow/type.h>

#include "storage/base/status_macros.h"
#include "storage/base/vectorized.h"
#include "storage/format/arrow_status.h"
#include "storage/format/orc/read/spread.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::orc {
namespace {

struct RankedWord {
  uint64_t bits;
  uint32_t set_before;
};

// Replaces each of `places` whose bit is set by the number of set bits before it, and drops the
// others. The clone for newer processors counts bits with one instruction.
SKEP_VECTORIZED void RankSetBits(const uint8_t* bitmap,
                                 int64_t length,
                                 std::span<RankedWord> words,
                                 std::vector<uint32_t>& places) {
  uint32_t set = 0;
  for (int64_t i = 0; i < std::ssize(words); ++i) {
    words[i] = {BitsFrom(bitmap, 64 * i, length), set};
    set += std::popcount(words[i].bits);
  }
  uint32_t* kept = places.data();
  for (size_t i = 0, count = places.size(); i < count; ++i) {
    const uint32_t place = places[i];
    const RankedWord& word = words[place / 64];
    const uint64_t up_to_place = word.bits << (63 - place % 64);
    *kept = word.set_before + std::popcount(up_to_place) - 1;
    kept += up_to_place >> 63;
  }
  places.resize(kept - places.data());
}

}  // namespace

namespace {

absl::Status ColumnError(ErrorReason reason,
                         const StripeSource& source,
                         const PlanNode& node,
                         std::string_view what) {
  const std::string offset = std::to_string(source.OffsetOf(node.column));
  return MakeError(reason,
                   source.path() + ": column " + node.name + ": " + std::string(what) +
                       " (from offset " + offset + " on)",
                   {{"path", source.path()}, {"column", node.name}, {"offset", offset}});
}

}  // namespace

std::vector<uint32_t> Slots::SelectedValues() const {
  std::vector<uint32_t> values(selected.begin(), selected.end());
  if (valid != nullptr) {
    std::vector<RankedWord> words((length + 63) / 64);
    RankSetBits(bits(), length, words, values);
  }
  return values;
}

ColumnReader::ColumnReader(StripeSource& source, const PlanNode& node)
    : source_(&source),
      node_{node.column, node.type, node.name, {}, node.keeps_dictionary},
      type_(format::ArrowTypeOf(node.type)),
      has_present_(source.StreamLength(node.column, StreamKind::kPresent) > 0),
      present_(source.Open(node, StreamKind::kPresent)) {
  if (has_present_) Track(&present_);
}

ColumnReaderOr ColumnReader::Make(StripeSource& source, const PlanNode& node) {
  if (source.encoding(node.column).is_dictionary() && !format::IsCharacterType(node.type)) {
    return ColumnError(
        ErrorReason::kCorruptFile, source, node, "a dictionary for " + node.type.ToString());
  }
  switch (node.type.kind) {
    case TypeKind::kString:
    case TypeKind::kChar:
    case TypeKind::kVarchar:
    case TypeKind::kBinary:
      return MakeTextReader(source, node);
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      return MakeTimestampReader(source, node);
    case TypeKind::kDecimal:
      return MakeDecimalReader(source, node);
    case TypeKind::kList:
    case TypeKind::kMap:
    case TypeKind::kStruct:
    case TypeKind::kUnion: {
      SKEP_ASSIGN_OR_RETURN(auto reader, MakeNestedReader(source, node));
      for (const PlanNode& child : node.children) {
        SKEP_ASSIGN_OR_RETURN(reader->children_.emplace_back(), Make(source, child));
      }
      return reader;
    }
    default:
      return MakeNumberReader(source, node);
  }
}

IntDecoder ColumnReader::OpenInts(StreamKind kind, Signedness signedness) const {
  return IntDecoder(
      source_->Open(node_, kind), source_->encoding(node_.column).is_v2(), signedness);
}

absl::Status ColumnReader::Refuse(std::string_view what) const {
  return ColumnError(ErrorReason::kValueOutOfRange, *source_, node_, what);
}

absl::Status ColumnReader::Damaged(std::string_view what) const {
  return ColumnError(ErrorReason::kCorruptFile, *source_, node_, what);
}

absl::StatusOr<std::shared_ptr<arrow::Buffer>> ColumnReader::NewBuffer(int64_t bytes) const {
  bytes += static_cast<int64_t>(ByteStream::kSlack);
  if (!source_->budget().Take(static_cast<uint64_t>(bytes))) {
    return MakeError(ErrorReason::kNotSupported,
                     source_->path() + ": column " + node_.name + ": a row of more than a gigabyte",
                     {{"path", source_->path()}, {"column", node_.name}, {"what", "row size"}});
  }
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<arrow::Buffer> buffer,
                        format::FromArrow(arrow::AllocateBuffer(bytes)));
  return std::shared_ptr<arrow::Buffer>(std::move(buffer));
}

absl::Status ColumnReader::Grow(std::vector<int64_t>* scratch, int64_t count) const {
  const auto size = static_cast<size_t>(count);
  if (scratch->size() >= size) return absl::OkStatus();
  if (!source_->budget().Take(size * sizeof(int64_t))) return NewBuffer(0).status();
  scratch->resize(size);
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<arrow::Buffer>> ColumnReader::Offsets(const Slots& slots,
                                                                     const int64_t* lengths) const {
  SKEP_ASSIGN_OR_RETURN(auto buffer,
                        NewBuffer((slots.length + 1) * static_cast<int64_t>(sizeof(int32_t))));
  auto* offsets = reinterpret_cast<int32_t*>(buffer->mutable_data());
  int32_t at = 0;
  offsets[0] = 0;
  if (slots.valid == nullptr) {
    for (int64_t i = 0; i < slots.length; ++i) {
      offsets[i + 1] = at += static_cast<int32_t>(lengths[i]);
    }
    return buffer;
  }
  const uint8_t* valid = slots.bits();
  int64_t next = 0;
  for (int64_t i = 0; i < slots.length; ++i) {
    if (BitAt(valid, i)) at += static_cast<int32_t>(lengths[next++]);
    offsets[i + 1] = at;
  }
  return buffer;
}

ColumnReader::Data ColumnReader::Array(const Slots& slots,
                                       std::vector<std::shared_ptr<arrow::Buffer>> buffers,
                                       std::vector<Data> children) const {
  buffers.insert(buffers.begin(), slots.valid);
  return arrow::ArrayData::Make(
      type_, slots.length, std::move(buffers), std::move(children), slots.null_count());
}

// A column without PRESENT has values wherever its parent has.
absl::StatusOr<Slots> ColumnReader::ReadPresence(const Slots& parent) {
  if (!has_present_ || parent.count == 0) return parent;
  SKEP_ASSIGN_OR_RETURN(std::shared_ptr<arrow::Buffer> bits, NewBuffer(BitmapBytes(parent.count)));
  SKEP_RETURN_IF_ERROR(present_.Next(bits->mutable_data(), static_cast<size_t>(parent.count)));
  const int64_t count = CountBits(bits->data(), parent.count);
  if (count == parent.count) return parent;
  if (parent.valid != nullptr) {
    SKEP_ASSIGN_OR_RETURN(std::shared_ptr<arrow::Buffer> spread,
                          NewBuffer(BitmapBytes(parent.length)));
    SpreadBits(bits->data(), parent.bits(), parent.length, spread->mutable_data());
    bits = std::move(spread);
  }
  return Slots{parent.length, count, std::move(bits)};
}

absl::StatusOr<ColumnReader::Data> ColumnReader::Read(const Slots& parent) {
  SKEP_ASSIGN_OR_RETURN(const Slots slots, ReadPresence(parent));
  return ReadValues(slots);
}

absl::StatusOr<ColumnReader::Data> ColumnReader::ReadSelected(int64_t length,
                                                              std::span<const uint32_t> selected) {
  constexpr int64_t kCostOfPicking = 4;  // a value, in values that are decoded in bulk
  SKEP_ASSIGN_OR_RETURN(Slots slots, ReadPresence(Slots::All(length)));
  if (children().empty() && std::ssize(selected) * kCostOfPicking < length)
    slots.selected = selected;
  return ReadValues(slots);
}

absl::Status ColumnReader::Skip(uint64_t count) {
  if (has_present_) {
    SKEP_ASSIGN_OR_RETURN(count, present_.Skip(count));
  }
  return count == 0 ? absl::OkStatus() : SkipValues(count);
}

bool ColumnReader::Fits(const StripeIndexes& indexes) const {
  return EntriesFit(*source_, node_, indexes) &&
         std::ranges::all_of(children(), [&](const auto& child) { return child->Fits(indexes); });
}

absl::Status ColumnReader::Seek(const StripeIndexes& indexes, size_t group) {
  const bool compressed = source_->tail().compression != Compression::kNone;
  PositionCursor positions(indexes.at(node_.column)[group].positions, compressed);
  const auto seek = [&](auto& tracked) { return positions.Seek(*tracked.stream); };
  for (auto& stream : streams_) SKEP_RETURN_IF_ERROR(std::visit(seek, stream));
  for (const auto& child : children()) SKEP_RETURN_IF_ERROR(child->Seek(indexes, group));
  return absl::OkStatus();
}

void ColumnReader::Save() {
  const auto save = [](auto& tracked) { tracked.stream->Save(&tracked.saved); };
  for (auto& stream : streams_) std::visit(save, stream);
  for (const auto& child : children()) child->Save();
}

absl::Status ColumnReader::Restore() {
  const auto restore = [](auto& tracked) { return tracked.stream->Restore(tracked.saved); };
  for (auto& stream : streams_) SKEP_RETURN_IF_ERROR(std::visit(restore, stream));
  for (const auto& child : children()) SKEP_RETURN_IF_ERROR(child->Restore());
  return absl::OkStatus();
}

}  // namespace skep::orc
