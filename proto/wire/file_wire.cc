#include "proto/wire/file_wire.h"

#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"

namespace skep::wire {

void ToProto(const FileSizes& from, DataFiles* to) {
  to->Reserve(static_cast<int>(from.size()));
  for (const auto& [path, size] : from) {
    v1::DataFile* file = to->Add();
    file->set_path(path);
    file->set_size(size);
  }
}

absl::StatusOr<FileSizes> FromProto(const DataFiles& from, const std::string& field) {
  constexpr size_t kMaxPathBytes = 4096;
  FileSizes files;
  for (int i = 0; i < from.size(); ++i) {
    const std::string& path = from[i].path();
    if (path.empty() || path.size() > kMaxPathBytes || path.starts_with('/') ||
        path.find('\0') != std::string::npos) {
      return BadField(FieldOf(field, i, "path"), "must be a relative path of 1 to 4096 bytes");
    }
    if (from[i].size() < 0 || (from[i].size() == 0 && !path.ends_with('/'))) {
      return BadField(FieldOf(field, i, "size"), "must be positive, or 0 for a directory");
    }
    files.insert_or_assign(files.end(), path, from[i].size());
  }
  return files;
}

void ToProto(const FileRecord& from, v1::FileRecord* to) {
  to->set_partition(from.partition);
  ToProto(from.files, to->mutable_files());
  for (const auto& [first, last] : from.unrecorded.intervals()) {
    v1::IdRange* range = to->add_unrecorded();
    range->set_first(first);
    range->set_last(last);
  }
}

absl::StatusOr<FileRecord> FromProto(const v1::FileRecord& from) {
  FileRecord record{.partition = from.partition()};
  SKEP_ASSIGN_OR_RETURN(record.files, FromProto(from.files(), "files"));
  for (const v1::IdRange& range : from.unrecorded()) {
    record.unrecorded.AddRange(range.first(), range.last());
  }
  return record;
}

}  // namespace skep::wire
