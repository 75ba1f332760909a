#include "storage/acid/markers.h"

#include <algorithm>

#include "storage/acid/names.h"

namespace skep::acid {
namespace {

constexpr std::string_view kMarkerFiles[] = {
    kAcidVersionFile,
    kMetadataFile,
    kManifestFile,
    kDroppedFile,
    kUnfinishedFile,
    kRebalanceFile,
    kOrderFile,
    kOutputListFile,
    "_SUCCESS",          // Hadoop output committers
    "_metadata",         // Parquet summary
    "_common_metadata",  // Parquet summary
    "_empty",            // Impala TRUNCATE
    ".DS_Store",
    "Thumbs.db",
    "desktop.ini",
};

// Each is followed by a decimal or hexadecimal number.
constexpr std::string_view kNumberedMarkers[] = {
    ".nfs",          // deleted while open on an NFS client
    ".fuse_hidden",  // the same under FUSE
    "_started_",     // Databricks commit protocol
    "_committed_",
    "_committed_vacuum",
};

// What Skep's ORC writer leaves when it is killed: `.bucket_00000.tmp`. It has no footer, and its
// transaction never committed.
bool IsUnfinishedDataFile(std::string_view name) {
  constexpr std::string_view kSuffix = ".tmp";
  if (!name.starts_with('.') || !name.substr(1).ends_with(kSuffix)) return false;
  const DataFileName data = ParseFileName(name.substr(1, name.size() - 1 - kSuffix.size()));
  return data.kind == FileKind::kBucket && !data.attempt;
}

}  // namespace

bool IsMarkerFile(std::string_view name) {
  if (std::ranges::count(kMarkerFiles, name) > 0) return true;
  if (name.ends_with("_$folder$")) return true;                      // S3 directory placeholder
  if (name.starts_with('.') && name.ends_with(".crc")) return true;  // Hadoop checksum
  if (name.starts_with("._")) return true;                           // macOS extended attributes
  if (IsUnfinishedDataFile(name)) return true;
  return std::ranges::any_of(kNumberedMarkers, [name](std::string_view prefix) {
    return name.size() > prefix.size() && name.starts_with(prefix) &&
           name.find_first_not_of("0123456789abcdefABCDEF", prefix.size()) ==
               std::string_view::npos;
  });
}

bool IsMarkerDirectory(std::string_view name) {
  return name == kTrashDir || ParseCompactorTempDirName(name).has_value() || name == ".snapshot" ||
         name == ".snapshots" || name == ".snap" || name == ".zfs";
}

}  // namespace skep::acid
