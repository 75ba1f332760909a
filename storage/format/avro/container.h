#pragma once

// The framing of Avro container files.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"

namespace skep::format {

using AvroMetadata = std::map<std::string, std::string>;

struct AvroBlock {
  int64_t records = 0;
  std::string bytes;  // compressed with the file's codec
};

// Thread-compatible. Errors: kCorruptFile.
class AvroBlockReader {
 public:
  static absl::StatusOr<AvroBlockReader> Open(fs::FileSystem& fs, const std::string& path);

  const std::string& path() const { return file_->path(); }
  const AvroMetadata& metadata() const { return metadata_; }
  std::string Metadata(const std::string& key) const;  // empty if absent

  // Returns nullopt at the end.
  absl::StatusOr<std::optional<AvroBlock>> Next();
  // Errors: also kNotSupported for an unknown codec.
  absl::StatusOr<std::string> Decompress(std::string bytes) const;

 private:
  absl::Status ReadHeader();
  absl::StatusOr<std::string> ReadBytes(int64_t length);
  absl::StatusOr<int64_t> ReadLong();
  absl::StatusOr<std::string> ReadString();

  std::unique_ptr<fs::RandomAccessFile> file_;
  int64_t position_ = 0;
  AvroMetadata metadata_;
  std::string sync_;
};

// The destructor removes a file that was not closed. Thread-compatible.
class AvroBlockWriter {
 public:
  static absl::StatusOr<AvroBlockWriter> Create(fs::FileSystem& fs,
                                                const std::string& path,
                                                const AvroMetadata& metadata);

  absl::Status Append(const AvroBlock& block);
  absl::Status Close() { return file_->Close(); }

 private:
  std::unique_ptr<fs::WritableFile> file_;
  std::string sync_;
};

// Compresses a block for `avro.codec` = "snappy".
std::string CompressAvroSnappy(std::string_view bytes);

}  // namespace skep::format
