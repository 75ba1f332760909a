#include "server/access/policy.h"

#include <algorithm>

#include <fmt/format.h>

#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/names.h"

namespace skep::access {
namespace {

constexpr std::string_view kRoleNames[] = {"reader", "writer", "worker", "operator"};

absl::Status Unauthenticated(std::string_view message) {
  return MakeError(ErrorReason::kUnauthenticated, message);
}

void AddGrants(const Grants& grants, Identity& identity) {
  identity.roles.Add(grants.server);
  if (!grants.databases.empty()) identity.grants.push_back(&grants);
}

}  // namespace

std::string_view RoleName(Role role) { return kRoleNames[static_cast<size_t>(role)]; }

std::optional<Role> ParseRole(std::string_view name) {
  for (size_t i = 0; i < std::size(kRoleNames); ++i) {
    if (AsciiEqualsIgnoreCase(name, kRoleNames[i])) return static_cast<Role>(i);
  }
  return std::nullopt;
}

std::optional<DatabaseGrant> ParseGrant(std::string_view text) {
  const std::vector<std::string_view> parts = SplitText(text, ':');
  if (parts.size() < 3) return std::nullopt;
  const absl::StatusOr<std::string> database = MakeDatabaseName(TrimBlanks(parts[0]));
  const std::optional<Role> role = ParseRole(TrimBlanks(parts[1]));
  const std::string member(TrimBlanks(text.substr(parts[0].size() + parts[1].size() + 2)));
  if (!database.ok() || !role || *role == Role::kWorker) return std::nullopt;
  if (member.empty() || member == "@" || Printable(member) != member) return std::nullopt;
  return DatabaseGrant{*database, *role, member};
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

bool Identity::Has(Role role, std::string_view database) const {
  return roles.Has(role) || std::ranges::any_of(grants, [&](const Grants* one) {
           const auto found = one->databases.find(AsciiLower(database));
           return found != one->databases.end() && found->second.Has(role);
         });
}

bool Identity::HasAnywhere(Role role) const {
  return roles.Has(role) || std::ranges::any_of(grants, [&](const Grants* one) {
           return std::ranges::any_of(one->databases,
                                      [&](const auto& entry) { return entry.second.Has(role); });
         });
}

void Policy::Grant(const std::string& member, Role role, const std::string& database) {
  Grants& grants = member == "*"             ? everyone_
                   : member.starts_with('@') ? groups_[member.substr(1)]
                                             : users_[member];
  (database.empty() ? grants.server : grants.databases[database]).Add(role);
  has_database_grants_ |= !database.empty();
}

bool Policy::AddToken(const wire::TokenDigest& digest, const Token& token) {
  return tokens_.emplace(digest, token).second;
}

Identity Policy::IdentityOf(const std::string& user, std::string_view method) const {
  Identity identity{user, method};
  AddGrants(everyone_, identity);
  if (const auto found = users_.find(user); found != users_.end())
    AddGrants(found->second, identity);
  return identity;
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
  Identity identity = IdentityOf(token.user, "token");
  identity.roles = {};
  if (token.role) identity.roles.Add(*token.role);
  return identity;
}

bool Policy::IsTrusted(const loop::Peer& peer) const {
  if (!clients_) return false;
  return peer.address == loop::kUnixAddress || !peer.kerberos_name.empty() ||
         !peer.certificate_name.empty() || (peer.unix_user && peer.unix_user->is_owner) ||
         clients_->Includes(peer);
}

std::string Policy::WhyNotTrusted(const loop::Peer& peer, std::string_view setting) const {
  const std::string& name = peer.unix_user ? peer.unix_user->name : peer.host;
  const std::string group = clients_ && peer.unix_user ? clients_->socket_group() : "";
  if (name == loop::kLoopback) {
    return fmt::format(
        "this port cannot tell which local user you are; use the Unix socket, or admit every "
        "local user with \"{}\" in {}",
        name,
        setting);
  }
  const std::string who = (peer.unix_user ? "user " : "host ") + name;
  return fmt::format(R"({} is not admitted; add "{}" to {} and reload skepd{})",
                     who,
                     name,
                     setting,
                     group.empty() ? "" : ", or add the user to the group " + group);
}

absl::Status Policy::CheckMayView(const loop::Peer& peer, Timestamp now) const {
  if (IsTrusted(peer) || viewers_.Includes(peer)) return absl::OkStatus();
  const std::string why = WhyNotTrusted(peer, "monitor.trusted");
  // The pages have no TLS, so other hosts are not asked for a token.
  if (clients_ || peer.host != loop::kLoopback)
    return MakeError(ErrorReason::kPermissionDenied, why);
  if (!peer.token_digest) return Unauthenticated(why + ", or send a token with the reader role");
  SKEP_ASSIGN_OR_RETURN(const Identity caller, AuthenticateToken(*peer.token_digest, now));
  if (caller.roles.Has(Role::kReader)) return absl::OkStatus();
  return Unauthenticated(
      fmt::format("the token of {} lacks the reader role on the whole server", caller.user));
}

absl::StatusOr<Identity> Policy::Authenticate(const loop::Peer& peer, Timestamp now) const {
  if (peer.duty_in_database) {
    Identity daemon{loop::kDaemonUser, "daemon"};
    daemon.roles.Add(Role::kOperator);
    return daemon;
  }
  if (clients_) {
    if (!IsTrusted(peer)) return Unauthenticated(WhyNotTrusted(peer, "auth.trusted"));
    Identity anyone{.method = "none"};
    anyone.roles.Add(Role::kOperator);
    return anyone;
  }
  if (peer.token_digest) return AuthenticateToken(*peer.token_digest, now);
  const bool kerberos = !peer.kerberos_name.empty();
  if (const std::string& name = kerberos ? peer.kerberos_name : peer.certificate_name;
      !name.empty()) {
    if (std::ssize(name) > wire::kMaxUserBytes || Printable(name) != name) {
      return Unauthenticated(
          fmt::format("the {}'s name must be printable and at most 128 bytes long",
                      kerberos ? "principal" : "certificate"));
    }
    if (peer.token_issued_to) return IdentityOf(name, "delegation");
    return IdentityOf(name, kerberos ? "kerberos" : "certificate");
  }
  // The user behind a port may be a proxy, and so does not count.
  if (peer.unix_user == nullptr || peer.address != loop::kUnixAddress) {
    return Unauthenticated(
        "no credentials were presented; set SKEP_TOKEN_FILE, use a client certificate, or connect "
        "to the Unix socket");
  }
  const loop::UnixUser& user = *peer.unix_user;
  Identity identity = IdentityOf(user.name, is_read_only_ ? "read-only" : "peer");
  if (is_read_only_) {
    identity.roles.Add(Role::kReader);
    return identity;
  }
  for (const auto& [gid, group] : user.groups) {
    if (const auto found = groups_.find(group); found != groups_.end())
      AddGrants(found->second, identity);
  }
  if (user.is_owner) identity.roles.Add(Role::kOperator);
  return identity;
}

}  // namespace skep::access
