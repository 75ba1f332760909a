#include "storage/fs/storage_fault.h"

#include <string>

#include "storage/model/errors.h"

namespace skep::fs {

StorageFault FaultOf(const absl::Status& status) {
  const std::string name = MetadataOf(status)["errno"];
  if (name == "EACCES" || name == "EPERM" || name == "EROFS") return StorageFault::kDenied;
  if (name == "ENOSPC" || name == "EDQUOT") return StorageFault::kFull;
  if (name == "EHOSTUNREACH" || name == "ENOMEDIUM") return StorageFault::kUnreachable;
  return name == "EIO" ? StorageFault::kDevice : StorageFault::kOther;
}

bool IsRefusedRead(const absl::Status& error) {
  return ReasonOf(error) == ErrorReason::kStorageUnreadable &&
         FaultOf(error) != StorageFault::kUnreachable;
}

}  // namespace skep::fs
