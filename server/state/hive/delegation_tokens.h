#pragma once

#include <string>

#include "storage/base/clock.h"

namespace skep::state {

// Tokens are attachments of this scope, which is no database's name and which no call lists.
inline constexpr char kTokenScope[] = "#tokens";

// Lets its holder log in to the Thrift endpoint as `owner`. The names are those of users.
struct DelegationToken {
  std::string id;
  std::string password;
  std::string owner;
  std::string renewer;  // may be empty
  std::string issued_to;
  Timestamp expiry{};
  Timestamp last_expiry{};  // no renewal goes beyond it
};

}  // namespace skep::state
