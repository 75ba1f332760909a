#pragma once

#include <optional>
#include <string>

#include <absl/status/status.h>
#include <google/protobuf/message.h>

#include "server/access/policy.h"
#include "server/access/request_check.h"

namespace skep::access {

struct MethodRule {
  std::optional<Role> role;  // unset: open to anyone, even without credentials
  absl::Status (*check)(RequestCheck&, google::protobuf::Message& request) = nullptr;
  bool audited = false;  // always; otherwise when RequestCheck says so
  // A role on some database is enough for a call that names none. Otherwise that needs the role on
  // the whole server.
  bool any_database = false;
};

// `path` is "/skep.v1.LockService/AcquireLocks". Null for a method that has no rule.
const MethodRule* FindMethodRule(const std::string& path);

}  // namespace skep::access
