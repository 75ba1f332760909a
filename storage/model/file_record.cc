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

absl::Status ChecksumMismatch(const std::string& path, std::string_view part) {
  return MakeError(ErrorReason::kCorruptFile,
                   Printable(path) + ": " + std::string(part) +
                       " does not match its checksum. Put a good copy back from a backup; "
                       "`skepctl check` on the table's directory shows the other ways out",
                   {{"path", path}, {kMismatchKey, "mismatch"}});
}

bool IsChecksumMismatch(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kCorruptFile && MetadataOf(status).contains(kMismatchKey);
}

}  // namespace skep
