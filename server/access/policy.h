#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include "proto/wire/token.h"
#include "server/loop/peer.h"
#include "storage/base/clock.h"

namespace skep::access {

enum class Role { kReader, kWriter, kWorker, kOperator };

std::string_view RoleName(Role role);
std::optional<Role> ParseRole(std::string_view name);

class Roles {
 public:
  // Every role includes the reader's, and an operator has all.
  void Add(Role role);
  void Add(Roles other) { bits_ |= other.bits_; }
  bool Has(Role role) const { return bits_[static_cast<size_t>(role)]; }
  // "writer", "writer, worker", "none"
  std::string ToString() const;

 private:
  std::bitset<4> bits_;
};

// A verified caller. The views point into the policy and the peer.
struct Identity {
  std::string_view user;
  std::string_view method;  // "token", "certificate", "peer", or "none" without authentication
  Roles roles;
};

// Who may connect, and in which roles. Thread-compatible.
class Policy {
 public:
  struct Token {
    std::string user;
    Role role = Role::kReader;
    std::optional<Timestamp> expiry;
  };

  // `member` is a user's name, "@" and a Unix group, or "*". Grants do not apply to tokens.
  void Grant(const std::string& member, Role role);
  // Returns false if the token is already known.
  bool AddToken(const wire::TokenDigest& digest, const Token& token);

  // A token counts before a certificate or the Unix user. Errors: kUnauthenticated.
  absl::StatusOr<Identity> Authenticate(const loop::Peer& peer, Timestamp now) const;

 private:
  absl::StatusOr<Identity> AuthenticateToken(const wire::TokenDigest& digest, Timestamp now) const;
  Roles RolesOf(const std::string& user) const;

  Roles everyone_;
  absl::flat_hash_map<std::string, Roles> users_;
  absl::flat_hash_map<std::string, Roles> groups_;
  absl::flat_hash_map<wire::TokenDigest, Token> tokens_;
};

}  // namespace skep::access
