#include "storage/format/orc/write/plain_copy.h"

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/encoding/chunks.h"
#include "storage/format/orc/errors.h"
#include "storage/format/orc/write/tail_writer.h"
#include "storage/fs/checksum.h"
#include "storage/model/file_record.h"

namespace skep::orc {
namespace {

// Values of Type.kind.
constexpr uint32_t kBooleanKind = 0, kStringKind = 7;

absl::StatusOr<std::string> BytesBefore(const fs::RandomAccessFile& file,
                                        uint64_t end,
                                        uint64_t length) {
  if (length > end) return CorruptFile(file.path(), "its tail has changed", end);
  std::string bytes(length, '\0');
  SKEP_RETURN_IF_ERROR(
      file.ReadAt(static_cast<int64_t>(end - length), std::ssize(bytes), bytes.data()));
  return bytes;
}

void HoistRow(proto::Footer& footer) {
  proto::Type& root = *footer.mutable_types(0);
  proto::Type& row = *footer.mutable_types(static_cast<int>(root.subtypes(kRowField)));
  for (std::string& name : *root.mutable_field_names()) name.insert(0, "_acid_");
  root.mutable_subtypes()->MergeFrom(row.subtypes());
  root.mutable_field_names()->MergeFrom(row.field_names());
  row.Clear();
  row.set_kind(kBooleanKind);
}

void RetypeFooter(const Tail& tail, const AttributesOf& attributes, proto::Footer& footer) {
  const int32_t hidden = HasAcidSchema(tail) ? static_cast<int32_t>(kAcidFields.size()) : 0;
  if (hidden > 0) HoistRow(footer);
  for (int32_t id = 1; id < footer.types_size(); ++id) {
    proto::Type& type = *footer.mutable_types(id);
    const TypeKind kind = tail.types[id].type.kind;
    if (kind == TypeKind::kChar || kind == TypeKind::kVarchar) {
      type.set_kind(kStringKind);
      type.clear_maximum_length();
    }
    type.clear_attributes();
    for (const auto& [name, value] : attributes(id <= hidden ? -id : id - hidden - 1)) {
      proto::UserMetadataItem& item = *type.add_attributes();
      item.set_name(name);
      item.set_value(value);
    }
  }
  auto& metadata = *footer.mutable_metadata();
  for (auto item = metadata.begin(); item != metadata.end();)
    item = item->name().starts_with("hive.acid.") ? metadata.erase(item) : item + 1;
}

// Copies the first `length` bytes, and verifies the whole file if it has checksums.
absl::Status CopyStart(const fs::RandomAccessFile& file,
                       const Tail& tail,
                       uint64_t length,
                       fs::WritableFile& out) {
  if (!tail.checksum) return out.AppendFrom(file, 0, static_cast<int64_t>(length));
  uint32_t checksum = 0;
  const auto copy = [&](std::string_view block) {
    checksum = Crc32c(block, checksum);
    block = block.substr(0, length);
    length -= block.size();
    return out.Append(block);
  };
  SKEP_RETURN_IF_ERROR(fs::ReadBlocks(file, 0, static_cast<int64_t>(tail.file_length), copy));
  return checksum == tail.checksum ? absl::OkStatus() : ChecksumMismatch(file.path());
}

}  // namespace

absl::Status CopyAsPlainFile(const fs::RandomAccessFile& file,
                             const Tail& tail,
                             const AttributesOf& attributes,
                             fs::WritableFile& out) {
  constexpr size_t kLargestFooter = 256 << 20;
  uint64_t end = tail.file_length;
  SKEP_ASSIGN_OR_RETURN(std::string bytes, BytesBefore(file, end--, 1));
  SKEP_ASSIGN_OR_RETURN(bytes, BytesBefore(file, end, static_cast<uint8_t>(bytes[0])));
  end -= bytes.size();
  proto::PostScript postscript;
  if (!postscript.ParseFromString(bytes)) return CorruptFile(file.path(), "bad postscript", end);
  SKEP_ASSIGN_OR_RETURN(bytes, BytesBefore(file, end, postscript.footer_length()));
  end -= bytes.size();
  SKEP_ASSIGN_OR_RETURN(bytes,
                        DecodeSection(tail.compression, tail.block_size, bytes, kLargestFooter));
  proto::Footer footer;
  if (!footer.ParseFromString(bytes) || footer.types_size() != std::ssize(tail.types))
    return CorruptFile(file.path(), "bad footer", end);
  RetypeFooter(tail, attributes, footer);
  footer.clear_skep_body_checksum();
  postscript.clear_skep_tail_checksum();

  bytes = footer.SerializeAsString();
  if (tail.compression != Compression::kNone) {
    BlockCompressor compressor(tail.compression);
    SKEP_ASSIGN_OR_RETURN(bytes, FrameSection(&compressor, tail.block_size, bytes));
  }
  postscript.set_footer_length(bytes.size());
  const std::string last = postscript.SerializeAsString();
  SKEP_RETURN_IF_ERROR(CopyStart(file, tail, end, out));
  return out.Append(bytes + last + static_cast<char>(last.size()));
}

}  // namespace skep::orc
