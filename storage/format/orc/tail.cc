#include "storage/format/orc/tail.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/orc/checksums.h"
#include "storage/format/orc/encoding/chunks.h"
#include "storage/format/orc/encoding/wire_scan.h"
#include "storage/format/orc/errors.h"
#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/statistics.h"
#include "storage/format/orc/types.h"
#include "storage/model/errors.h"
#include "storage/model/file_record.h"
#include "storage/model/values/calendar.h"

namespace skep::orc {

namespace {

constexpr uint64_t kTailGuess = 16 << 10;
constexpr uint64_t kDefaultBlock = 256 << 10;
constexpr uint64_t kMaxBlock = 1 << 23;
constexpr uint64_t kMaxSection = std::numeric_limits<int32_t>::max();
constexpr uint64_t kMaxStripeRows = std::numeric_limits<int32_t>::max();
// What may be made of a footer beside what its length in the file is good for.
constexpr size_t kLeastTailMemory = 16 << 20;
// However well it is compressed, a column takes some bytes of the footer; so many are had for none.
constexpr uint64_t kColumnsForNothing = 1024;

constexpr std::array<std::string_view, 6> kCompressionNames{
    "none", "zlib", "snappy", "lzo", "lz4", "zstd"};

// The bytes of the tail and where they lie.
struct Sections {
  uint64_t length = 0;     // of the file as looked at
  std::string bytes;       // its last bytes
  uint64_t ps_length = 0;  // postscript

  uint64_t start() const { return length - bytes.size(); }
  std::string_view Slice(uint64_t from, uint64_t size) const {
    return std::string_view(bytes).substr(static_cast<size_t>(from - start()),
                                          static_cast<size_t>(size));
  }
};

absl::Status ReadEnd(const fs::RandomAccessFile& file, uint64_t wanted, Sections* tail) {
  tail->bytes.resize(static_cast<size_t>(std::min(wanted, tail->length)));
  return file.ReadAt(static_cast<int64_t>(tail->start()),
                     static_cast<int64_t>(tail->bytes.size()),
                     tail->bytes.data());
}

// A file that begins as ORC but does not end as one was cut off or is still being written.
absl::Status NoTail(const fs::RandomAccessFile& file, uint64_t length, std::string_view what) {
  const absl::StatusOr<bool> magic = StartsWithMagic(file);
  if (magic.ok() && *magic) {
    return CorruptFile(file.path(),
                       "truncated: the file starts as ORC but does not end with an ORC tail (" +
                           std::string(what) + ")",
                       length);
  }
  return CorruptFile(file.path(), "not an ORC file: " + std::string(what), length);
}

absl::StatusOr<proto::PostScript> ReadPostScript(const fs::RandomAccessFile& file, Sections* tail) {
  const std::string& path = file.path();
  if (tail->length <= kMagic.size()) {
    return CorruptFile(path, "not an ORC file: " + std::to_string(tail->length) + " bytes", 0);
  }
  SKEP_RETURN_IF_ERROR(ReadEnd(file, kTailGuess, tail));
  tail->ps_length = static_cast<uint8_t>(tail->bytes.back());
  if (tail->ps_length == 0 || tail->ps_length + 1 > tail->length) {
    return NoTail(
        file, tail->length, "postscript of " + std::to_string(tail->ps_length) + " bytes");
  }
  const std::string_view bytes = tail->Slice(tail->length - 1 - tail->ps_length, tail->ps_length);
  if (!bytes.ends_with(kMagic)) {
    // Hive 0.11 wrote the magic at the start of the file only, and a short postscript.
    SKEP_ASSIGN_OR_RETURN(const bool magic, StartsWithMagic(file));
    if (!magic) return NoTail(file, tail->length, "no magic");
  }
  proto::PostScript postscript;
  if (!postscript.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !postscript.has_footer_length()) {
    return NoTail(file, tail->length, "postscript does not parse");
  }
  return postscript;
}

absl::Status TakePostScript(const fs::RandomAccessFile& file,
                            const proto::PostScript& ps,
                            Tail* out) {
  const std::string& path = file.path();
  out->version.assign(ps.version().begin(), ps.version().end());
  if (out->version.size() != 2) out->version = {0, 11};
  if (out->version[0] != 0 || (out->version[1] != 11 && out->version[1] != 12)) {
    return UnsupportedFile(path,
                           "ORC format version " + std::to_string(out->version[0]) + "." +
                               std::to_string(out->version[1]));
  }
  if (ps.compression() >= kCompressionNames.size()) {
    return UnsupportedFile(path,
                           ps.compression() == 6
                               ? "brotli compression"
                               : "compression " + std::to_string(ps.compression()));
  }
  out->compression = static_cast<Compression>(ps.compression());
  out->block_size = ps.compression_block_size();
  if (out->compression != Compression::kNone) {
    if (out->block_size == 0) out->block_size = kDefaultBlock;
    if (out->block_size > kMaxBlock) {
      return CorruptFile(path,
                         "compression block of " + std::to_string(out->block_size) + " bytes",
                         out->file_length);
    }
  }
  out->writer_version = ps.writer_version();
  return absl::OkStatus();
}

// FA-5. Bytes that belonged to many stripes would be work and rows without end.
absl::Status CheckApart(const std::string& path, std::vector<Stripe> stripes) {
  std::ranges::sort(
      stripes, {}, [](const Stripe& of) { return std::pair(of.offset, of.length()); });
  const auto first = std::ranges::adjacent_find(
      stripes, [](const Stripe& a, const Stripe& b) { return a.offset + a.length() > b.offset; });
  if (first == stripes.end()) return absl::OkStatus();
  return CorruptFile(path, "two stripes overlap", std::next(first)->offset);
}

absl::Status TakeStripes(const std::string& path,
                         const proto::Footer& footer,
                         uint64_t body,
                         Tail* out) {
  for (const proto::StripeInformation& info : footer.stripes()) {
    if (info.has_encrypt_stripe_id() || info.encrypted_local_keys_size() > 0) out->encrypted = true;
    Stripe stripe{info.offset(),
                  info.index_length(),
                  info.data_length(),
                  info.footer_length(),
                  info.number_of_rows()};
    if (out->checksum) {
      stripe.checksums_length = info.skep_checksums_length();
      stripe.footer_checksum = info.skep_footer_checksum();
      stripe.undecoded = info.skep_undecoded();
    }
    uint64_t end = stripe.offset;
    for (const uint64_t part :
         {stripe.index_length, stripe.data_length, stripe.footer_length, stripe.checksums_length}) {
      if (part > body || end > body || end + part > body) {
        return CorruptFile(
            path,
            "stripe " + std::to_string(out->stripes.size()) + " extends past the end of the file",
            stripe.offset);
      }
      end += part;
    }
    if (stripe.rows > kMaxStripeRows) {
      return CorruptFile(path, "stripe of " + std::to_string(stripe.rows) + " rows", stripe.offset);
    }
    out->stripes.push_back(stripe);
  }
  return absl::OkStatus();
}

// What is most likely to be right comes first: ReadTailAsFar shows it although the rest is damaged.
absl::Status TakeFooter(const std::string& path,
                        const proto::Footer& footer,
                        uint64_t body,
                        Tail* out) {
  out->content_length = footer.content_length();
  out->rows = footer.number_of_rows();
  if (footer.has_row_index_stride()) out->row_index_stride = footer.row_index_stride();
  out->writer = footer.writer();
  out->software_version = footer.software_version();
  if (footer.calendar() <= static_cast<uint32_t>(Calendar::kProleptic)) {
    out->calendar = static_cast<Calendar>(footer.calendar());
  }
  out->encrypted = footer.has_encryption();
  for (const proto::UserMetadataItem& item : footer.metadata()) {
    out->user_metadata[item.name()] = item.value();
  }
  absl::StatusOr<std::vector<TypeNode>> types = ParseTypes(footer);
  if (types.ok() && !types->empty()) {
    out->types.swap(*types);
    out->root = TreeOf(out->types, 0);
  }
  if (footer.statistics_size() == static_cast<int>(out->types.size())) {
    out->file_statistics.reserve(out->types.size());
    for (const proto::ColumnStatistics& statistics : footer.statistics()) {
      out->file_statistics.push_back(FromProto(statistics));
    }
  }
  const absl::Status stripes = TakeStripes(path, footer, body, out);
  if (absl::Status apart = CheckApart(path, out->stripes); !apart.ok()) {
    out->stripes.clear();
    return apart;
  }
  SKEP_RETURN_IF_ERROR(stripes);
  if (out->encrypted) return UnsupportedFile(path, "column encryption");
  if (out->rows > static_cast<uint64_t>(std::numeric_limits<int64_t>::max())) {
    return CorruptFile(path, "footer of " + std::to_string(out->rows) + " rows", body);
  }
  if (!types.ok()) return AtFile(types.status(), path, body);
  if (out->types.empty()) return CorruptFile(path, "footer without types", body);
  return absl::OkStatus();
}

absl::StatusOr<proto::Footer> ParseFooter(std::string_view section, const Tail& tail) {
  SKEP_ASSIGN_OR_RETURN(
      const std::string bytes,
      DecodeSection(tail.compression, tail.block_size, section, DecodedLimit(section.size())));
  const size_t memory = kLeastTailMemory + MemoryFor(section.size());
  return ParseWithin<proto::Footer>(bytes, memory);
}

// `bytes` run from the metadata to the end of the file.
bool MatchesChecksum(const proto::PostScript& ps, std::string_view bytes) {
  return ps.has_skep_tail_checksum() && bytes.size() >= kBytesBehindTailChecksum &&
         Crc32c(bytes.substr(0, bytes.size() - kBytesBehindTailChecksum)) ==
             ps.skep_tail_checksum();
}

// Skep 0.3 copies a file for Iceberg by editing its footer, and keeps the fields it does not know.
bool IsIcebergCopy(const proto::Footer& footer) {
  return std::ranges::any_of(footer.types(), [](const proto::Type& type) {
    return std::ranges::count(type.attributes(), "iceberg.id", &proto::UserMetadataItem::name) > 0;
  });
}

}  // namespace

absl::StatusOr<bool> StartsWithMagic(const fs::RandomAccessFile& file) {
  std::array<char, kMagic.size()> head{};
  if (file.size() < std::ssize(head)) return false;
  SKEP_RETURN_IF_ERROR(file.ReadAt(0, static_cast<int64_t>(head.size()), head.data()));
  return std::string_view(head.data(), head.size()) == kMagic;
}

std::string_view CompressionName(Compression compression) {
  return kCompressionNames[static_cast<size_t>(compression)];
}

absl::StatusOr<Compression> ParseCompression(std::string_view text) {
  const std::string lower = AsciiLower(text);
  for (size_t i = 0; i < kCompressionNames.size(); ++i) {
    if (lower == kCompressionNames[i]) return static_cast<Compression>(i);
  }
  return MakeError(
      ErrorReason::kInvalidRequest,
      "compression \"" + std::string(text) + "\" is unknown: none, zlib, snappy, lz4 or zstd",
      {{"field", "orc.compress"}});
}

Calendar Tail::CalendarUnder(const TimeDefaults& defaults) const {
  if (calendar != Calendar::kUnknown) return calendar;
  if (defaults.calendar != Calendar::kUnknown) return defaults.calendar;
  constexpr uint32_t kLastHybridVersion = 6;
  return writer == kJavaWriter && writer_version <= kLastHybridVersion ? Calendar::kJulianGregorian
                                                                       : Calendar::kProleptic;
}

bool Tail::CalendarMatters(const std::vector<ColumnStatistics>& statistics) const {
  // A day more: a timestamp's statistics may be in another zone.
  constexpr int64_t kSafeMillis = (kGregorianStart + 1) * 86'400'000;
  for (size_t id = 0; id < types.size(); ++id) {
    const TypeKind kind = types[id].type.kind;
    const bool is_date = kind == TypeKind::kDate;
    if (!is_date && kind != TypeKind::kTimestamp && kind != TypeKind::kTimestampLocalTz) continue;
    if (!StatisticsTrusted() || statistics.size() != types.size()) return true;
    const ColumnStatistics& column = statistics[id];
    if (column.values == 0u) continue;
    const bool late =
        is_date ? column.date_min >= kGregorianStart : column.timestamp_min_utc_ms >= kSafeMillis;
    if (!late) return true;
  }
  return false;
}

absl::StatusOr<Tail> ReadTail(const fs::RandomAccessFile& file, int64_t length) {
  Tail out;
  SKEP_RETURN_IF_ERROR(ReadTailAsFar(file, length, &out));
  return out;
}

absl::Status ReadTailAsFar(const fs::RandomAccessFile& file, int64_t length, Tail* tail_out) {
  const std::string& path = file.path();
  if (length < 0 || length > file.size()) {
    return CorruptFile(path,
                       "truncated: " + std::to_string(length) + " bytes are expected, " +
                           std::to_string(file.size()) + " are there",
                       static_cast<uint64_t>(file.size()));
  }
  Tail& out = *tail_out;
  out.file_length = static_cast<uint64_t>(length);
  out.root.kind = TypeKind::kStruct;
  if (length == 0) return absl::OkStatus();  // a valid empty file without a schema

  Sections tail;
  tail.length = out.file_length;
  SKEP_ASSIGN_OR_RETURN(const proto::PostScript ps, ReadPostScript(file, &tail));
  SKEP_RETURN_IF_ERROR(TakePostScript(file, ps, &out));
  const uint64_t end = tail.length - 1 - tail.ps_length;
  uint64_t body = end;
  for (const uint64_t part :
       {ps.footer_length(), ps.metadata_length(), ps.stripe_statistics_length()}) {
    if (part > kMaxSection || part > body) {
      return NoTail(file, tail.length, "a tail of more bytes than the file has");
    }
    body -= part;
  }
  const uint64_t footer_at = end - ps.footer_length();
  const uint64_t metadata_at = footer_at - ps.metadata_length();
  if (metadata_at < tail.start())
    SKEP_RETURN_IF_ERROR(ReadEnd(file, tail.length - metadata_at, &tail));

  const std::string_view whole = tail.Slice(metadata_at, tail.length - metadata_at);
  const bool verified = MatchesChecksum(ps, whole);
  const absl::StatusOr<proto::Footer> footer =
      ParseFooter(tail.Slice(footer_at, ps.footer_length()), out);
  if (!footer.ok()) {
    if (ps.has_skep_tail_checksum() && !verified) return ChecksumMismatch(path, "its footer");
    return AtFile(Annotate(footer.status(), "footer"), path, footer_at);
  }
  if (static_cast<uint64_t>(footer->types_size()) > kColumnsForNothing + ps.footer_length()) {
    return CorruptFile(path,
                       "footer of " + std::to_string(ps.footer_length()) + " bytes with " +
                           std::to_string(footer->types_size()) + " columns",
                       footer_at);
  }
  if (verified) out.checksum = Crc32c(whole, footer->skep_body_checksum());
  const absl::Status taken = TakeFooter(path, *footer, body, &out);
  // Either field shows that there is a checksum, so damage to one cannot turn the check off.
  const bool has_checksum = ps.has_skep_tail_checksum() || footer->has_skep_body_checksum();
  if (has_checksum && !verified && !IsIcebergCopy(*footer)) {
    return ChecksumMismatch(path, "its footer");
  }
  SKEP_RETURN_IF_ERROR(taken);
  out.stripe_statistics = StripeStatistics(tail.Slice(metadata_at, ps.metadata_length()), out);
  return absl::OkStatus();
}

}  // namespace skep::orc
