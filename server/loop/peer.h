#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "proto/wire/token.h"

namespace skep::loop {

// The account at the other end of a Unix socket or a loopback connection, as the kernel reports it.
struct UnixUser {
  uid_t uid = 0;
  std::string name;
  // From the user database. Root and the daemon's own user need none, and get none.
  std::map<gid_t, std::string> groups = {};
  bool is_owner = false;  // one of these two, who can change the store anyway
};

// What the transport knows about the sender of a call. `server/access` decides what it may do.
struct Peer {
  std::string address;
  std::optional<wire::TokenDigest> token_digest;  // of the token presented, valid or not
  std::string certificate_name;                   // from a verified certificate
  std::shared_ptr<const UnixUser> unix_user;
  std::string kerberos_name = {};   // of a verified principal, or the owner of a delegation token
  std::string kerberos_realm = {};  // the server's
  std::optional<std::string> token_issued_to = {};  // set with a delegation token
  // Set if the daemon itself calls, because a property of a table in this database asks it to.
  std::optional<std::string> duty_in_database = {};
  std::string host = {};          // its IP address; kLoopback for every address of loopback
  std::string claimed_user = {};  // unverified, and only for the audit log
};

inline constexpr char kUnixAddress[] = "unix";  // of a peer on a Unix socket
inline constexpr char kLoopback[] = "127.0.0.1";
inline constexpr char kDaemonUser[] = "skepd";

}  // namespace skep::loop
