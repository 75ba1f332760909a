#include "storage/fs/checked_file_system.h"

#include "storage/base/status_macros.h"

namespace skep::fs {

template <class Result>
Result CheckedFileSystem::Read(const std::string& path,
                               Result (FileSystem::*read)(const std::string&)) {
  SKEP_RETURN_IF_ERROR(check_(path, PathUse::kRead));
  Result result = (base_.*read)(path);
  if (absl::IsNotFound(result.status())) SKEP_RETURN_IF_ERROR(check_(path, PathUse::kMissing));
  return result;
}

// Removing what is absent succeeds, so the storage must still be there afterwards.
absl::Status CheckedFileSystem::Remove(const std::string& path,
                                       absl::Status (FileSystem::*remove)(const std::string&)) {
  SKEP_RETURN_IF_ERROR(check_(path, PathUse::kChange));
  SKEP_RETURN_IF_ERROR((base_.*remove)(path));
  return check_(path, PathUse::kMissing);
}

absl::StatusOr<std::vector<DirEntry>> CheckedFileSystem::List(const std::string& dir) {
  return Read(dir, &FileSystem::List);
}

absl::StatusOr<FileInfo> CheckedFileSystem::Stat(const std::string& path) {
  return Read(path, &FileSystem::Stat);
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> CheckedFileSystem::OpenForRead(
    const std::string& path) {
  return Read(path, &FileSystem::OpenForRead);
}

absl::StatusOr<std::unique_ptr<WritableFile>> CheckedFileSystem::Create(const std::string& path) {
  SKEP_RETURN_IF_ERROR(check_(path, PathUse::kChange));
  return base_.Create(path);
}

absl::Status CheckedFileSystem::CreateDirectories(const std::string& dir) {
  SKEP_RETURN_IF_ERROR(check_(dir, PathUse::kChange));
  return base_.CreateDirectories(dir);
}

absl::Status CheckedFileSystem::RenameNoReplace(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(check_(from, PathUse::kChange));
  SKEP_RETURN_IF_ERROR(check_(to, PathUse::kChange));
  return base_.RenameNoReplace(from, to);
}

absl::Status CheckedFileSystem::CopyObject(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(check_(from, PathUse::kRead));
  SKEP_RETURN_IF_ERROR(check_(to, PathUse::kChange));
  return base_.CopyObject(from, to);
}

absl::Status CheckedFileSystem::RemoveFile(const std::string& path) {
  return Remove(path, &FileSystem::RemoveFile);
}

absl::Status CheckedFileSystem::RemoveTree(const std::string& path) {
  return Remove(path, &FileSystem::RemoveTree);
}

absl::Status CheckedFileSystem::RemoveEmptyDirectory(const std::string& dir) {
  return Remove(dir, &FileSystem::RemoveEmptyDirectory);
}

}  // namespace skep::fs
