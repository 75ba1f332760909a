#include "server/thrift/exceptions.h"

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::thrift {

bool IsRefusal(const absl::Status& status) {
  return !status.ok() && !absl::IsUnavailable(status) && !absl::IsResourceExhausted(status) &&
         MetadataOf(status)["cause"] != "failover";
}

std::string MessageWithReason(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  if (reason == ErrorReason::kUnspecified) return MessageOf(status);
  return fmt::format("{}: {}", ReasonName(reason), MessageOf(status));
}

void Check(const absl::Status& status) {
  if (status.ok()) return;
  const ErrorReason reason = ReasonOf(status);
  if (reason == ErrorReason::kShuttingDown || MetadataOf(status)["cause"] == "failover")
    throw HangUp();
  const std::string message = MessageWithReason(status);
  switch (reason) {
    case ErrorReason::kNoSuchTxn:
    case ErrorReason::kTxnAlreadyCommitted:
      Throw<hive::NoSuchTxnException>(message);
    case ErrorReason::kTxnAborted:
    case ErrorReason::kWriteConflict:
      Throw<hive::TxnAbortedException>(message);
    case ErrorReason::kNoSuchLock:
      Throw<hive::NoSuchLockException>(message);
    case ErrorReason::kTxnOpen:
      Throw<hive::TxnOpenException>(message);
    case ErrorReason::kAlreadyExists:
      Throw<hive::AlreadyExistsException>(message);
    default:
      if (absl::IsNotFound(status)) Throw<hive::NoSuchObjectException>(message);
      Throw<hive::MetaException>(message);
  }
}

void Unsupported(const std::string& what, const std::string& advice) {
  Throw<hive::MetaException>(
      fmt::format("NOT_SUPPORTED: Skep's metastore endpoint cannot {}; {}", what, advice));
}

}  // namespace skep::thrift
