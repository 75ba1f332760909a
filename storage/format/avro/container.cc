#include "storage/format/avro/container.h"

#include <snappy.h>
#include <zlib.h>

#include <algorithm>
#include <utility>

#include <arrow/buffer.h>
#include <arrow/io/compressed.h>
#include <arrow/io/memory.h>
#include <arrow/util/compression.h>
#include <fmt/format.h>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/file_errors.h"

namespace skep::format {
namespace {

constexpr std::string_view kAvroMagic = "Obj\x01";
constexpr int64_t kSyncBytes = 16;
constexpr int64_t kMaxAvroBlockBytes = 1 << 30;

void AppendAvroLong(int64_t value, std::string* out) {
  uint64_t zigzag = static_cast<uint64_t>(value) << 1 ^ static_cast<uint64_t>(value >> 63);
  for (; zigzag > 0x7F; zigzag >>= 7) *out += static_cast<char>(zigzag | 0x80);
  *out += static_cast<char>(zigzag);
}

void AppendAvroString(std::string_view text, std::string* out) {
  AppendAvroLong(std::ssize(text), out);
  *out += text;
}

std::string SnappyChecksum(std::string_view bytes) {
  const auto crc = crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
  std::string big_endian;
  for (int shift = 24; shift >= 0; shift -= 8) big_endian += static_cast<char>(crc >> shift);
  return big_endian;
}

arrow::Result<std::string> DecompressStream(arrow::Compression::type type, std::string bytes) {
  arrow::util::GZipCodecOptions options;
  options.gzip_format = arrow::util::GZipFormat::DEFLATE;
  ARROW_ASSIGN_OR_RAISE(const auto codec, arrow::util::Codec::Create(type, options));
  ARROW_ASSIGN_OR_RAISE(
      const auto stream,
      arrow::io::CompressedInputStream::Make(
          codec.get(),
          std::make_shared<arrow::io::BufferReader>(arrow::Buffer::FromString(std::move(bytes)))));
  std::string out;
  while (std::ssize(out) <= kMaxAvroBlockBytes) {
    ARROW_ASSIGN_OR_RAISE(const auto part, stream->Read(1 << 16));
    if (part->size() == 0) return out;
    out += static_cast<std::string_view>(*part);
  }
  return arrow::Status::Invalid("a block exceeds 1 GiB");
}

}  // namespace

absl::StatusOr<AvroBlockReader> AvroBlockReader::Open(fs::FileSystem& fs, const std::string& path) {
  AvroBlockReader reader;
  SKEP_ASSIGN_OR_RETURN(reader.file_, fs.OpenForRead(path));
  SKEP_RETURN_IF_ERROR(reader.ReadHeader());
  return reader;
}

std::string AvroBlockReader::Metadata(const std::string& key) const {
  const auto entry = metadata_.find(key);
  return entry == metadata_.end() ? "" : entry->second;
}

absl::StatusOr<std::string> AvroBlockReader::ReadBytes(int64_t length) {
  if (length < 0 || length > std::min(kMaxAvroBlockBytes, file_->size() - position_)) {
    return DamagedFile(path(), fmt::format("truncated or damaged at byte {}", position_));
  }
  std::string bytes(length, '\0');
  SKEP_RETURN_IF_ERROR(file_->ReadAt(position_, length, bytes.data()));
  position_ += length;
  return bytes;
}

absl::StatusOr<int64_t> AvroBlockReader::ReadLong() {
  uint64_t zigzag = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    SKEP_ASSIGN_OR_RETURN(const std::string byte, ReadBytes(1));
    zigzag |= static_cast<uint64_t>(byte[0] & 0x7F) << shift;
    if ((byte[0] & 0x80) == 0) return static_cast<int64_t>(zigzag >> 1 ^ -(zigzag & 1));
  }
  return DamagedFile(path(), fmt::format("invalid number at byte {}", position_));
}

absl::StatusOr<std::string> AvroBlockReader::ReadString() {
  SKEP_ASSIGN_OR_RETURN(const int64_t length, ReadLong());
  return ReadBytes(length);
}

absl::Status AvroBlockReader::ReadHeader() {
  SKEP_ASSIGN_OR_RETURN(const std::string magic, ReadBytes(std::ssize(kAvroMagic)));
  if (magic != kAvroMagic) return DamagedFile(path(), "not an Avro container file");
  while (true) {
    SKEP_ASSIGN_OR_RETURN(int64_t count, ReadLong());
    if (count == 0) break;
    // A negative count is followed by the entries' size in bytes.
    if (count < 0) SKEP_RETURN_IF_ERROR(ReadLong().status());
    for (; count != 0; count += count < 0 ? 1 : -1) {
      SKEP_ASSIGN_OR_RETURN(const std::string key, ReadString());
      SKEP_ASSIGN_OR_RETURN(metadata_[key], ReadString());
    }
  }
  SKEP_ASSIGN_OR_RETURN(sync_, ReadBytes(kSyncBytes));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<AvroBlock>> AvroBlockReader::Next() {
  if (position_ == file_->size()) return std::nullopt;
  AvroBlock block;
  SKEP_ASSIGN_OR_RETURN(block.records, ReadLong());
  SKEP_ASSIGN_OR_RETURN(block.bytes, ReadString());
  SKEP_ASSIGN_OR_RETURN(const std::string sync, ReadBytes(kSyncBytes));
  if (sync == sync_ && block.records >= 0 && block.records <= kMaxAvroBlockBytes) return block;
  return DamagedFile(path(), fmt::format("the block that ends at byte {} is damaged", position_));
}

absl::StatusOr<std::string> AvroBlockReader::Decompress(std::string bytes) const {
  const std::string codec = Metadata("avro.codec");
  if (codec.empty() || codec == "null") return bytes;
  if (codec == "snappy") {
    const size_t length = bytes.size() - std::min<size_t>(4, bytes.size());
    std::string out;
    if (snappy::IsValidCompressedBuffer(bytes.data(), length) &&
        snappy::Uncompress(bytes.data(), length, &out) && bytes.ends_with(SnappyChecksum(out))) {
      return out;
    }
    return DamagedFile(path(), fmt::format("the block that ends at byte {} is damaged", position_));
  }
  constexpr std::pair<std::string_view, arrow::Compression::type> kStreamCodecs[] = {
      {"deflate", arrow::Compression::GZIP},
      {"bzip2", arrow::Compression::BZ2},
      {"zstandard", arrow::Compression::ZSTD}};
  for (const auto& [name, type] : kStreamCodecs) {
    if (name == codec) return FileStatus(path(), DecompressStream(type, std::move(bytes)));
  }
  return UnsupportedFile(path(), "the Avro codec " + codec + " is not supported");
}

absl::StatusOr<AvroBlockWriter> AvroBlockWriter::Create(fs::FileSystem& fs,
                                                        const std::string& path,
                                                        const AvroMetadata& metadata) {
  AvroBlockWriter writer;
  // Hadoop finds the start of a split by this marker, so it must not occur in the data.
  for (uint32_t crc = Crc32c(path); std::ssize(writer.sync_) < kSyncBytes;
       crc = Crc32c(path, crc)) {
    writer.sync_ += static_cast<char>(crc);
  }
  std::string header(kAvroMagic);
  AppendAvroLong(std::ssize(metadata), &header);
  for (const auto& [key, value] : metadata) {
    AppendAvroString(key, &header);
    AppendAvroString(value, &header);
  }
  AppendAvroLong(0, &header);
  SKEP_ASSIGN_OR_RETURN(writer.file_, fs.Create(path));
  SKEP_RETURN_IF_ERROR(writer.file_->Append(header + writer.sync_));
  return writer;
}

absl::Status AvroBlockWriter::Append(const AvroBlock& block) {
  std::string bytes;
  AppendAvroLong(block.records, &bytes);
  AppendAvroString(block.bytes, &bytes);
  return file_->Append(bytes + sync_);
}

std::string CompressAvroSnappy(std::string_view bytes) {
  std::string out;
  snappy::Compress(bytes.data(), bytes.size(), &out);
  return out + SnappyChecksum(bytes);
}

}  // namespace skep::format
