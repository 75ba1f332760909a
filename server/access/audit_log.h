#pragma once

#include <cstdint>
#include <string>

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <google/protobuf/message.h>

#include "storage/base/clock.h"
#include "storage/fs/unique_fd.h"

namespace skep::access {

struct AuditEvent {
  std::string action;  // "DropTable", "ReloadConfig"
  std::string user;
  std::string role;
  std::string authentication;
  std::string peer;
  std::string target;
  std::string proxy = {};  // who got the delegation token for `user`
  std::string changes = {};
};

// The names and ids in a request: "name=sales.orders txn_id=7".
std::string AuditTarget(const google::protobuf::Message& request);

// Thread-compatible.
class AuditLog {
 public:
  // `target` is "log", "off", or a file to append to. Errors: kStorageUnwritable.
  static absl::StatusOr<AuditLog> Open(const std::string& target);

  // Writes to the target of `other` from now on, and keeps counting.
  void Redirect(AuditLog other);

  // Refusals beyond a hundred a second are only counted, so that they cannot fill the disk.
  void Record(const AuditEvent& event, const absl::Status& outcome, Timestamp now);

 private:
  bool Suppress(const absl::Status& outcome, Timestamp now);

  std::string target_ = "off";
  fs::UniqueFd file_;
  std::chrono::sys_seconds second_;
  int64_t refusals_in_second_ = 0;
  int64_t suppressed_ = 0;
};

}  // namespace skep::access
