#include "server/daemon/exit_codes.h"

#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"

namespace skep::daemon {

ExitCode ExitCodeOfStore(const absl::Status& status) {
  const fs::StorageFault fault = fs::FaultOf(status);
  switch (ReasonOf(status)) {
    case ErrorReason::kStoreBusy:
      return kExitUnavailable;
    case ErrorReason::kNotSupported:
      return kExitConfig;
    case ErrorReason::kStorageUnwritable:
      if (fault == fs::StorageFault::kDevice) return kExitIo;
      return fault == fs::StorageFault::kDenied ? kExitNoPermission : kExitCannotCreate;
    case ErrorReason::kStorageUnreadable:
      return fault == fs::StorageFault::kDenied ? kExitNoPermission : kExitIo;
    default:
      return kExitIo;
  }
}

}  // namespace skep::daemon
