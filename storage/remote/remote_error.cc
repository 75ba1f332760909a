#include "storage/remote/remote_error.h"

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"

namespace skep::fs::remote {

absl::Status RemoteError(Failure failure, const Operation& operation, std::string_view detail) {
  const std::string message =
      Printable(fmt::format("cannot {} {}: {}", operation.verb, operation.path, detail));
  const auto refused = [&](const char* error) {
    return MakeError(
        RefusalOf(operation.access), message, {{"path", operation.path}, {"errno", error}});
  };
  switch (failure) {
    case Failure::kNotFound:
      return absl::NotFoundError(message);
    case Failure::kExists:
      return MakeError(ErrorReason::kAlreadyExists, message, {{"name", operation.path}});
    case Failure::kNotEmpty:
      return absl::FailedPreconditionError(message);
    case Failure::kDenied:
      return refused("EACCES");
    case Failure::kFull:
      return refused("EDQUOT");
    case Failure::kUnreachable:
      return refused("EHOSTUNREACH");
    case Failure::kUnsupported:
      return MakeError(ErrorReason::kNotSupported, message, {{"path", operation.path}});
    case Failure::kOther:
      break;
  }
  return refused("EIO");
}

bool IsDenied(const absl::Status& status) { return FaultOf(status) == StorageFault::kDenied; }

}  // namespace skep::fs::remote
