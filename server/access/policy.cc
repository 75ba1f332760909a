#include "server/access/policy.h"

#include <unistd.h>

#include <fmt/format.h>

#include "proto/wire/base_wire.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::access {
namespace {

constexpr std::string_view kRoleNames[] = {"reader", "writer", "worker", "operator"};

absl::Status Unauthenticated(std::string_view message) {
  return MakeError(ErrorReason::kUnauthenticated, message);
}

}  // namespace

std::string_view RoleName(Role role) { return kRoleNames[static_cast<size_t>(role)]; }

std::optional<Role> ParseRole(std::string_view name) {
  for (size_t i = 0; i < std::size(kRoleNames); ++i) {
    if (AsciiEqualsIgnoreCase(name, kRoleNames[i])) return static_cast<Role>(i);
  }
  return std::nullopt;
}

void Roles::Add(Role role) {
  bits_.set(static_cast<size_t>(Role::kReader)).set(static_cast<size_t>(role));
  if (role == Role::kOperator) bits_.set();
}

std::string Roles::ToString() const {
  if (Has(Role::kOperator)) return "operator";
  if (Has(Role::kWriter)) return Has(Role::kWorker) ? "writer, worker" : "writer";
  if (Has(Role::kWorker)) return "worker";
  return Has(Role::kReader) ? "reader" : "none";
}

void Policy::Grant(const std::string& member, Role role) {
  if (member == "*") {
    everyone_.Add(role);
  } else if (member.starts_with('@')) {
    groups_[member.substr(1)].Add(role);
  } else {
    users_[member].Add(role);
  }
}

bool Policy::AddToken(const wire::TokenDigest& digest, const Token& token) {
  return tokens_.emplace(digest, token).second;
}

Roles Policy::RolesOf(const std::string& user) const {
  Roles roles = everyone_;
  if (const auto found = users_.find(user); found != users_.end()) roles.Add(found->second);
  return roles;
}

absl::StatusOr<Identity> Policy::AuthenticateToken(const wire::TokenDigest& digest,
                                                   Timestamp now) const {
  const auto found = tokens_.find(digest);
  if (found == tokens_.end()) {
    return Unauthenticated(
        "the token is not known: it was revoked, or it is new and skepd has not been reloaded");
  }
  const Token& token = found->second;
  if (token.expiry && now >= *token.expiry) {
    return Unauthenticated(
        fmt::format("the token of {} expired at {}; ask an operator for a new one",
                    token.user,
                    FormatRfc3339(*token.expiry)));
  }
  Identity identity{token.user, "token"};
  identity.roles.Add(token.role);
  return identity;
}

absl::StatusOr<Identity> Policy::Authenticate(const loop::Peer& peer, Timestamp now) const {
  if (peer.token_digest) return AuthenticateToken(*peer.token_digest, now);
  if (const std::string& name = peer.certificate_name; !name.empty()) {
    if (std::ssize(name) > wire::kMaxUserBytes || Printable(name) != name)
      return Unauthenticated("the certificate's name must be printable and at most 128 bytes long");
    return Identity{name, "certificate", RolesOf(name)};
  }
  if (peer.unix_user == nullptr) {
    return Unauthenticated(
        "no credentials were presented; set SKEP_TOKEN_FILE, use a client certificate, or connect "
        "to the Unix socket");
  }
  const loop::UnixUser& user = *peer.unix_user;
  Identity identity{user.name, "peer", RolesOf(user.name)};
  for (const std::string& group : user.groups) {
    if (const auto found = groups_.find(group); found != groups_.end())
      identity.roles.Add(found->second);
  }
  // These two can change the store anyway.
  static const uid_t own_uid = ::geteuid();
  if (user.uid == 0 || user.uid == own_uid) identity.roles.Add(Role::kOperator);
  return identity;
}

}  // namespace skep::access
