#include "storage/meta/log/record.h"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "storage/base/crc32c.h"
#include "storage/meta/columns.h"
#include "storage/meta/log/field_io.h"
#include "storage/meta/log/little_endian.h"
#include "storage/meta/sqlite/migrations.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr uint32_t kMagic = 0x55524b53;  // "SKRU"
constexpr uint8_t kTags = 64;

// What stands before an effect's fields. A number is never given to another effect.
template <class AnEffect>
inline constexpr uint8_t kTagOf = 0;
template <>
inline constexpr uint8_t kTagOf<Put<CounterRow>> = 1;
template <>
inline constexpr uint8_t kTagOf<Put<TxnRow>> = 2;
template <>
inline constexpr uint8_t kTagOf<Put<ResolvedTxnRow>> = 3;
template <>
inline constexpr uint8_t kTagOf<Put<AbortedTxnsRow>> = 4;
template <>
inline constexpr uint8_t kTagOf<Put<TableRow>> = 5;
template <>
inline constexpr uint8_t kTagOf<Put<DroppedTableRow>> = 6;
template <>
inline constexpr uint8_t kTagOf<Put<PartitionRow>> = 7;
template <>
inline constexpr uint8_t kTagOf<Put<WriteIdRow>> = 8;
template <>
inline constexpr uint8_t kTagOf<Put<ResolvedWriteIdRow>> = 9;
template <>
inline constexpr uint8_t kTagOf<Put<AbortedWriteIdsRow>> = 10;
template <>
inline constexpr uint8_t kTagOf<Put<ComponentRow>> = 11;
template <>
inline constexpr uint8_t kTagOf<Put<WriteMarkRow>> = 12;
template <>
inline constexpr uint8_t kTagOf<Put<LockRow>> = 13;
template <>
inline constexpr uint8_t kTagOf<Put<CompactionRow>> = 14;
template <>
inline constexpr uint8_t kTagOf<Put<RequestRow>> = 15;
template <>
inline constexpr uint8_t kTagOf<Put<ReplicatedTxnRow>> = 16;
template <>
inline constexpr uint8_t kTagOf<Put<TableChangeRow>> = 17;
template <>
inline constexpr uint8_t kTagOf<Put<ViewLockRow>> = 18;
template <>
inline constexpr uint8_t kTagOf<Put<DatabaseRow>> = 19;
template <>
inline constexpr uint8_t kTagOf<Put<FileRow>> = 20;
template <>
inline constexpr uint8_t kTagOf<Put<UnrecordedRow>> = 21;
template <>
inline constexpr uint8_t kTagOf<Put<RetiredLocationRow>> = 22;
template <>
inline constexpr uint8_t kTagOf<Put<AttachmentRow>> = 23;
template <>
inline constexpr uint8_t kTagOf<Put<HistoryRow>> = 24;
template <>
inline constexpr uint8_t kTagOf<Put<NotificationRow>> = 25;
template <>
inline constexpr uint8_t kTagOf<EraseTxn> = 33;
template <>
inline constexpr uint8_t kTagOf<EraseAbortedTxns> = 34;
template <>
inline constexpr uint8_t kTagOf<EraseTable> = 35;
template <>
inline constexpr uint8_t kTagOf<EraseDroppedTable> = 36;
template <>
inline constexpr uint8_t kTagOf<ErasePartition> = 37;
template <>
inline constexpr uint8_t kTagOf<EraseWriteId> = 38;
template <>
inline constexpr uint8_t kTagOf<EraseAbortedWriteIds> = 39;
template <>
inline constexpr uint8_t kTagOf<EraseComponents> = 40;
template <>
inline constexpr uint8_t kTagOf<EraseComponent> = 41;
template <>
inline constexpr uint8_t kTagOf<EraseWriteMark> = 42;
template <>
inline constexpr uint8_t kTagOf<EraseLock> = 43;
template <>
inline constexpr uint8_t kTagOf<EraseCompaction> = 44;
template <>
inline constexpr uint8_t kTagOf<ForgetResolved> = 45;
template <>
inline constexpr uint8_t kTagOf<EraseReplicatedTxn> = 46;
template <>
inline constexpr uint8_t kTagOf<EraseViewLock> = 47;
template <>
inline constexpr uint8_t kTagOf<EraseDatabase> = 48;
template <>
inline constexpr uint8_t kTagOf<EraseFile> = 49;
template <>
inline constexpr uint8_t kTagOf<EraseUnrecorded> = 50;
template <>
inline constexpr uint8_t kTagOf<EraseRetiredLocation> = 51;
template <>
inline constexpr uint8_t kTagOf<EraseAttachment> = 52;
template <>
inline constexpr uint8_t kTagOf<EraseHistory> = 53;
template <>
inline constexpr uint8_t kTagOf<EraseNotifications> = 54;

using ReadEffect = void (*)(FieldReader&, Effects&);

template <class AnEffect>
void ReadOne(FieldReader& reader, Effects& effects) {
  Columns(reader, std::get<AnEffect>(effects.emplace_back(AnEffect{})));
}

template <size_t... kIndex>
constexpr std::array<ReadEffect, kTags> ReadersByTag(std::index_sequence<kIndex...>) {
  static_assert(((kTagOf<std::variant_alternative_t<kIndex, Effect>> != 0) && ...));
  std::array<ReadEffect, kTags> readers{};
  ((readers[kTagOf<std::variant_alternative_t<kIndex, Effect>>] =
        &ReadOne<std::variant_alternative_t<kIndex, Effect>>),
   ...);
  return readers;
}

constexpr std::array<ReadEffect, kTags> kReaders =
    ReadersByTag(std::make_index_sequence<std::variant_size_v<Effect>>());

uint32_t HeaderCrc(std::string_view header, uint64_t salt) {
  std::string salt_bytes(8, '\0');
  PutNumber(salt_bytes, 0, salt);
  return Crc32c(header.substr(8, kRecordHeaderSize - 8), Crc32c(salt_bytes));
}

void PutHeader(std::string& bytes, const RecordHeader& header, uint64_t salt) {
  PutNumber(bytes, 0, kMagic);
  PutNumber(bytes, 8, header.body_length);
  PutNumber(bytes, 12, header.body_crc);
  PutNumber(bytes, 16, header.effects);
  PutNumber(bytes, 20, uint32_t{0});
  PutNumber(bytes, 24, static_cast<uint64_t>(header.before.value()));
  PutNumber(bytes, 32, static_cast<uint64_t>(header.seq.value()));
  PutNumber(bytes, 4, HeaderCrc(bytes, salt));
}

absl::Status Unstorable(std::string_view why) {
  return MakeError(ErrorReason::kInternal, fmt::format("cannot store a write batch {}", why));
}

// Its checksum is right: it is no damage, but the work of a program that this one does not know.
absl::Status Foreign(const RecordHeader& header, std::string_view what) {
  return MakeError(
      ErrorReason::kCorruptStore,
      fmt::format("write batch {} in the log holds {}, which this version does not write; start "
                  "the version that wrote it and stop it cleanly, which empties the log",
                  header.seq.value(),
                  what),
      {{"seq", header.seq.ToString()}});
}

struct WriteOne {
  FieldWriter& writer;
  const CounterRow*& counters;
  template <class AnEffect>
  void operator()(const AnEffect& effect) {
    writer.Byte(kTagOf<AnEffect>);
    Columns(writer, effect);
    if constexpr (std::is_same_v<AnEffect, Put<CounterRow>>) counters = &effect.row;
  }
};

}  // namespace

uint32_t CurrentRecordSchema() { return static_cast<uint32_t>(MigrationSteps().back().version); }

absl::Status RecordWriter::Encode(const Effects& effects) {
  bytes_.resize(kRecordHeaderSize);
  FieldWriter writer(bytes_);
  const CounterRow* counters = nullptr;
  WriteOne write{writer, counters};
  for (const Effect& effect : effects) std::visit(write, effect);
  if (!writer.status().ok()) return writer.status();
  if (counters == nullptr) return Unstorable("that has no counters");
  const uint64_t length = bytes_.size() - kRecordHeaderSize;
  if (length > kMaxRecordBody) return Unstorable(fmt::format("of {} bytes", length));
  header_.body_length = static_cast<uint32_t>(length);
  header_.effects = static_cast<uint32_t>(effects.size());
  header_.seq = counters->seq;
  header_.body_crc = Crc32c(std::string_view(bytes_).substr(kRecordHeaderSize));
  bytes_.resize(static_cast<size_t>(header_.size()), '\0');
  return absl::OkStatus();
}

std::string_view RecordWriter::Seal(uint64_t salt, CommitSeq before) {
  header_.before = before;
  PutHeader(bytes_, header_, salt);
  return bytes_;
}

std::string EndOfSegment(uint64_t salt, CommitSeq last) {
  RecordHeader header;
  header.body_crc = Crc32c({});
  header.before = last;
  header.seq = last;
  std::string bytes(kEndOfSegmentSize, '\0');
  PutHeader(bytes, header, salt);
  return bytes;
}

std::optional<RecordHeader> ReadRecordHeader(std::string_view bytes, uint64_t salt) {
  if (bytes.size() < kRecordHeaderSize || GetNumber<uint32_t>(bytes, 0) != kMagic ||
      GetNumber<uint32_t>(bytes, 4) != HeaderCrc(bytes, salt)) {
    return std::nullopt;
  }
  RecordHeader header;
  header.body_length = GetNumber<uint32_t>(bytes, 8);
  header.body_crc = GetNumber<uint32_t>(bytes, 12);
  header.effects = GetNumber<uint32_t>(bytes, 16);
  header.reserved = GetNumber<uint32_t>(bytes, 20);
  header.before = CommitSeq(static_cast<int64_t>(GetNumber<uint64_t>(bytes, 24)));
  header.seq = CommitSeq(static_cast<int64_t>(GetNumber<uint64_t>(bytes, 32)));
  if (header.body_length > kMaxRecordBody || header.seq < header.before) return std::nullopt;
  const bool empty = header.body_length == 0 && header.effects == 0;
  if (header.ends_segment() && !empty) return std::nullopt;
  return header;
}

std::optional<std::string_view> BodyOf(const RecordHeader& header, std::string_view bytes) {
  if (static_cast<int64_t>(bytes.size()) < header.size()) return std::nullopt;
  const std::string_view body = bytes.substr(kRecordHeaderSize, header.body_length);
  if (Crc32c(body) != header.body_crc) return std::nullopt;
  return body;
}

absl::Status DecodeBody(const RecordHeader& header,
                        std::string_view body,
                        Effects& effects,
                        uint32_t schema) {
  if (header.reserved != 0) return Foreign(header, "a reserved field that is not 0");
  // Each takes a byte at least; by doubling, since unit follows unit.
  const size_t all = effects.size() + std::min<size_t>(header.effects, body.size());
  if (all > effects.capacity()) effects.reserve(std::max(all, 2 * effects.capacity()));
  FieldReader reader(body, schema);
  for (uint32_t i = 0; i < header.effects && reader.ok(); ++i) {
    const uint8_t tag = reader.Byte();
    if (tag >= kTags || kReaders[tag] == nullptr) {
      return Foreign(header, fmt::format("an effect with tag {}", tag));
    }
    kReaders[tag](reader, effects);
  }
  if (reader.ok() && reader.AtEnd()) return absl::OkStatus();
  return Foreign(header, "values out of their range");
}

}  // namespace skep::meta
