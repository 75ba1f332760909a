#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>
#include <absl/status/statusor.h>

#include "proto/wire/token.h"
#include "server/access/trust.h"
#include "server/loop/peer.h"
#include "storage/base/clock.h"

namespace skep::access {

enum class Role { kReader, kWriter, kWorker, kOperator };

std::string_view RoleName(Role role);
std::optional<Role> ParseRole(std::string_view name);

// "DATABASE:ROLE:MEMBER", as in auth.grants.
struct DatabaseGrant {
  std::string database;
  Role role = Role::kReader;
  std::string member;
};
std::optional<DatabaseGrant> ParseGrant(std::string_view text);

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

// What one member was granted.
struct Grants {
  Roles server;
  absl::flat_hash_map<std::string, Roles> databases;
};

// A verified caller. The views and pointers point into the policy and the peer.
struct Identity {
  std::string_view user;  // empty with authentication off
  // "token", "certificate", "kerberos", "delegation", "peer", "daemon", "read-only" or "none"
  std::string_view method;
  Roles roles;                                        // on the whole server
  absl::InlinedVector<const Grants*, 2> grants = {};  // those that name databases

  // On the whole server or on this database, whose name may be in any case.
  bool Has(Role role, std::string_view database) const;
  bool HasAnywhere(Role role) const;
};

// Who may connect, and in which roles. Thread-compatible.
class Policy {
 public:
  struct Token {
    std::string user;
    std::optional<Role> role = Role::kReader;  // on the whole server
    std::optional<Timestamp> expiry;
  };

  // With `clients`, authentication is off: those peers are operators, and so are all who pass the
  // Unix socket or a handshake. `viewers` may see the status page and the metrics in either case.
  Policy(std::optional<Trust> clients, Trust viewers)
      : clients_(std::move(clients)), viewers_(std::move(viewers)) {}

  // `member` is a user's name, "@" and a Unix group, or "*". Without a database the grant is for
  // the whole server, and does not apply to tokens.
  void Grant(const std::string& member, Role role, const std::string& database = "");
  // Returns false if the token is already known.
  bool AddToken(const wire::TokenDigest& digest, const Token& token);

  // Makes every Unix user a reader and no more.
  void MakeReadOnly() { is_read_only_ = true; }

  bool has_database_grants() const { return has_database_grants_; }

  // A token counts before Kerberos, and that before a certificate or the Unix user. Errors:
  // kUnauthenticated.
  absl::StatusOr<Identity> Authenticate(const loop::Peer& peer, Timestamp now) const;
  // For the status page and the metrics. Errors: kUnauthenticated if the peer should send a token;
  // kPermissionDenied.
  absl::Status CheckMayView(const loop::Peer& peer, Timestamp now) const;

 private:
  bool IsTrusted(const loop::Peer& peer) const;
  std::string WhyNotTrusted(const loop::Peer& peer, std::string_view setting) const;
  absl::StatusOr<Identity> AuthenticateToken(const wire::TokenDigest& digest, Timestamp now) const;
  Identity IdentityOf(const std::string& user, std::string_view method) const;

  std::optional<Trust> clients_;
  Trust viewers_;
  bool has_database_grants_ = false;
  bool is_read_only_ = false;
  Grants everyone_;
  absl::flat_hash_map<std::string, Grants> users_;
  absl::flat_hash_map<std::string, Grants> groups_;
  absl::flat_hash_map<wire::TokenDigest, Token> tokens_;
};

}  // namespace skep::access
