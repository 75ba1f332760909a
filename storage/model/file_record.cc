#include "storage/model/file_record.h"

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep {
namespace {

constexpr char kMismatchKey[] = "checksum";

}  // namespace

std::optional<uint32_t> FindChecksum(const FileChecksums& checksums, const std::string& path) {
  const auto found = checksums.find(path);
  return found == checksums.end() ? std::nullopt : std::optional(found->second);
}

void FileRecord::Add(const std::string& path, const RecordedFile& file) {
  files.emplace_hint(files.end(), path, file.size);
  if (const auto checksum = file.known_checksum())
    checksums.emplace_hint(checksums.end(), path, *checksum);
  if (file.damaged) damaged.insert(path);
  if (file.modified != Timestamp()) times.emplace_hint(times.end(), path, file.modified);
}

absl::Status ChecksumMismatch(const std::string& path, std::string_view part) {
  return MakeError(ErrorReason::kCorruptFile,
                   Printable(path) + ": " + std::string(part) + " does not match its checksum",
                   {{"path", path}, {kMismatchKey, "mismatch"}});
}

bool IsChecksumMismatch(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kCorruptFile && MetadataOf(status).contains(kMismatchKey);
}

}  // namespace skep
