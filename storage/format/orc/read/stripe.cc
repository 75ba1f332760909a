#include "storage/format/orc/read/stripe.h"

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/format/orc/checksums.h"
#include "storage/format/orc/encoding/chunks.h"
#include "storage/format/orc/encoding/wire_scan.h"
#include "storage/format/orc/errors.h"
#include "storage/format/orc/orc.pb.h"
#include "storage/model/errors.h"
#include "storage/model/file_record.h"

namespace skep::orc {

namespace {

// More streams than any writer makes for a column; keeps a hostile footer small.
constexpr size_t kMostStreamsOfColumn = 32;
constexpr uint64_t kMaxFooterLength = 1 << 28;
constexpr size_t kLeastMemory = 16 << 20;
constexpr uint32_t kEncryptedIndex = 9, kEncryptedData = 10;  // kinds of streams

absl::StatusOr<proto::StripeFooter> ReadFooter(const fs::RandomAccessFile& file,
                                               const Tail& tail,
                                               size_t index,
                                               std::vector<uint32_t>* checksums) {
  const Stripe& stripe = tail.stripes[index];
  const uint64_t at = stripe.offset + stripe.index_length + stripe.data_length;
  const uint64_t length = stripe.footer_length + stripe.checksums_length;
  if (length > kMaxFooterLength) {
    return CorruptFile(file.path(), "stripe footer of " + std::to_string(length) + " bytes", at);
  }
  std::string section(static_cast<size_t>(length), '\0');
  SKEP_RETURN_IF_ERROR(
      file.ReadAt(static_cast<int64_t>(at), static_cast<int64_t>(section.size()), section.data()));
  if (tail.checksum && Crc32c(section) != stripe.footer_checksum) {
    return ChecksumMismatch(file.path(), "the stripe footer at offset " + std::to_string(at));
  }
  *checksums = DecodeChecksums(std::string_view(section).substr(stripe.footer_length));
  section.resize(stripe.footer_length);
  const absl::StatusOr<std::string> bytes =
      DecodeSection(tail.compression, tail.block_size, section, DecodedLimit(section.size()));
  if (!bytes.ok()) return AtFile(Annotate(bytes.status(), "stripe footer"), file.path(), at);
  const size_t memory = kLeastMemory + MemoryFor(section.size());
  absl::StatusOr<proto::StripeFooter> footer = ParseWithin<proto::StripeFooter>(*bytes, memory);
  if (!footer.ok()) return AtFile(Annotate(footer.status(), "stripe footer"), file.path(), at);
  if (static_cast<size_t>(footer->streams_size()) > kMostStreamsOfColumn * tail.types.size()) {
    return CorruptFile(
        file.path(), "stripe footer with more streams than its columns can have", at);
  }
  return footer;
}

}  // namespace

std::span<const uint32_t> StripeLayout::ChecksumsOf(const StreamRange& stream) const {
  if (checksums.empty()) return {};
  return std::span(checksums).subspan(stream.first_block, ChecksumBlocksOf(stream.length));
}

const StreamRange* StripeLayout::Find(uint32_t column, StreamKind kind) const {
  for (const StreamRange& stream : streams) {
    if (stream.column == column && stream.kind == kind)
      return stream.length > 0 ? &stream : nullptr;
  }
  return nullptr;
}

absl::StatusOr<StripeLayout> ReadStripeLayout(const fs::RandomAccessFile& file,
                                              const Tail& tail,
                                              size_t index) {
  if (index >= tail.stripes.size()) {
    return MakeError(ErrorReason::kInternal, file.path() + ": no stripe " + std::to_string(index));
  }
  const Stripe& stripe = tail.stripes[index];
  const uint64_t end = stripe.offset + stripe.index_length + stripe.data_length;
  StripeLayout layout;
  SKEP_ASSIGN_OR_RETURN(const proto::StripeFooter footer,
                        ReadFooter(file, tail, index, &layout.checksums));
  if (footer.encryption_size() > 0) return UnsupportedFile(file.path(), "column encryption");

  layout.writer_zone = footer.writer_timezone();
  uint64_t offset = stripe.offset;
  size_t blocks = 0;
  for (const proto::Stream& stream : footer.streams()) {
    if (stream.length() > end - offset) {
      return CorruptFile(
          file.path(),
          "stream " + std::to_string(layout.streams.size()) + " extends past its stripe",
          offset);
    }
    if (stream.kind() == kEncryptedIndex || stream.kind() == kEncryptedData)
      return UnsupportedFile(file.path(), "column encryption");
    layout.streams.push_back(
        {static_cast<StreamKind>(stream.kind()), stream.column(), offset, stream.length(), blocks});
    offset += stream.length();
    blocks += ChecksumBlocksOf(stream.length());
  }
  if (tail.checksum && blocks != layout.checksums.size()) {
    return CorruptFile(
        file.path(), "the checksums of stripe " + std::to_string(index) + " do not fit it", end);
  }
  if (static_cast<size_t>(footer.columns_size()) != tail.types.size()) {
    return CorruptFile(file.path(),
                       "stripe " + std::to_string(index) + " has " +
                           std::to_string(footer.columns_size()) + " column encodings for " +
                           std::to_string(tail.types.size()) + " columns",
                       end);
  }
  for (const proto::ColumnEncoding& encoding : footer.columns()) {
    auto kind = static_cast<EncodingKind>(encoding.kind());
    if (encoding.kind() > static_cast<uint32_t>(EncodingKind::kDictionaryV2)) {
      // A struct has nothing to encode; some writers leave -1 there.
      if (tail.types[layout.encodings.size()].type.kind != TypeKind::kStruct) {
        return UnsupportedFile(file.path(), "column encoding " + std::to_string(encoding.kind()));
      }
      kind = EncodingKind::kDirect;
    }
    layout.encodings.push_back(
        {kind, encoding.dictionary_size(), encoding.bloom_encoding() == kUtf8AndUtc});
  }
  return layout;
}

}  // namespace skep::orc
