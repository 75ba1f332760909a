#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/loop/peer.h"

namespace skep::access {

// An IP address, or a range of them such as "10.0.0.0/24".
class Network {
 public:
  static std::optional<Network> Parse(const std::string& text);
  bool Contains(const Network& address) const;

 private:
  std::array<uint8_t, 16> bytes_{};  // IPv4 is mapped into IPv6
  int64_t bits_ = 0;
};

// The peers that are admitted without credentials.
class Trust {
 public:
  Trust() = default;
  // Each entry is a network, a Unix user, or "@" and a Unix group.
  explicit Trust(const std::vector<std::string>& entries);

  // Also admits the users who can open this socket once the daemon has made it with mode 0660, as
  // the modes of its directories now say.
  void AddUsersOfSocket(const std::string& path);
  // A group whose members are admitted in that way, or nothing.
  const std::string& socket_group() const { return socket_group_; }

  bool Includes(const loop::Peer& peer) const;

 private:
  // A file on the way to a socket, with the permission that is needed in `mode`'s three places.
  struct Step {
    uid_t owner;
    gid_t group;
    mode_t mode;
  };
  static bool MayPass(const loop::UnixUser& user, const std::vector<Step>& way);

  std::vector<Network> networks_;
  std::vector<std::string> members_;
  std::vector<std::vector<Step>> ways_;
  std::string socket_group_;
};

}  // namespace skep::access
