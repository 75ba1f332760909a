#include "server/access/guard.h"

#include <memory>
#include <tuple>

#include "server/access/definition_changes.h"
#include "server/access/named_databases.h"
#include "server/state/catalog/catalog.h"
#include "storage/base/check.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/file_system.h"

namespace skep::access {
namespace {

const MethodRule& RuleOf(const std::string& path) {
  const MethodRule* const rule = FindMethodRule(path);
  SKEP_CHECK(rule != nullptr);
  return *rule;
}

std::string MethodName(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// The best name that is known of a peer without a role, and where it comes from.
std::pair<std::string, std::string> NameOf(const loop::Peer& peer) {
  if (peer.token_issued_to) return {peer.kerberos_name, "delegation"};
  if (!peer.kerberos_name.empty()) return {peer.kerberos_name, "kerberos"};
  if (!peer.certificate_name.empty()) return {peer.certificate_name, "certificate"};
  if (peer.unix_user) return {peer.unix_user->name, "peer"};
  return {peer.claimed_user, peer.claimed_user.empty() ? "none" : "claimed"};
}

AuditEvent EventOf(const std::string& path, const Identity& caller, const loop::Peer& peer) {
  AuditEvent event{.action = MethodName(path),
                   .user = std::string(caller.user),
                   .role = caller.roles.ToString(),
                   .authentication = std::string(caller.method),
                   .peer = peer.address,
                   .proxy = peer.token_issued_to.value_or("")};
  if (event.user.empty()) std::tie(event.user, event.authentication) = NameOf(peer);
  return event;
}

}  // namespace

struct Guard::Request {
  loop::CallContext& context;
  const MethodRule& rule;
  const std::string& path;
  std::shared_ptr<DefinitionChanges> changes = nullptr;  // of a call that is audited
};

absl::Status Guard::Authorize(const loop::Peer& peer,
                              const MethodRule& rule,
                              const std::string& path,
                              Timestamp now,
                              absl::FunctionRef<std::set<std::string>()> named,
                              Identity* caller) const {
  if (!rule.role) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(*caller, policy_.Authenticate(peer, now));
  if (caller->roles.Has(*rule.role)) return absl::OkStatus();
  const std::string action = "call " + MethodName(path);
  const std::set<std::string> databases =
      caller->grants.empty() ? std::set<std::string>() : named();
  for (const std::string& database : databases) {
    if (!caller->Has(*rule.role, database))
      return Denied(*caller, *rule.role, action + " on the database " + Printable(database));
  }
  if (!databases.empty() || (rule.any_database && caller->HasAnywhere(*rule.role)))
    return absl::OkStatus();
  return Denied(*caller, *rule.role, action);
}

absl::Status Guard::CheckRequest(Request& request, google::protobuf::Message& message) {
  auto& [context, rule, path, changes] = request;
  Identity caller;
  const auto named = [&] { return NamedDatabases(message, request.context.state); };
  absl::Status status =
      Authorize(context.call.peer(), rule, path, context.now.wall, named, &caller);
  RequestCheck check(caller, context.state);
  if (status.ok() && rule.check != nullptr) status = rule.check(check, message);
  if (status.ok() && !rule.audited && !check.audited()) return status;
  AuditEvent event = EventOf(path, caller, context.call.peer());
  event.target = AuditTarget(message);
  if (status.ok()) changes = std::make_shared<DefinitionChanges>(message, context.state);
  context.call.Observe([this, &core = context.core, changes = changes, event = std::move(event)](
                           const absl::Status& outcome) mutable {
    if (changes && outcome.ok()) event.changes = changes->Describe(core.state());
    audit_.Record(event, outcome, clock_.Now());
  });
  return status;
}

void Guard::Protect(loop::Method& method) {
  method.run = [this, &rule = RuleOf(method.path), path = method.path, run = std::move(method.run)](
                   loop::CallContext& context) mutable {
    Request request{context, rule, path};
    context.check_request = [this, &request](google::protobuf::Message& message) {
      return CheckRequest(request, message);
    };
    const loop::Verdict verdict = run(context);
    context.check_request = nullptr;
    // By the time of the reply, later calls of the same write batch have changed the state too.
    if (request.changes && verdict.release != loop::Release::kLater)
      request.changes->Describe(context.state);
    return verdict;
  };
}

absl::StatusOr<std::string_view> Guard::AdmitStream(const loop::Peer& peer,
                                                    const std::string& path) {
  const Timestamp now = clock_.Now();
  Identity caller;
  absl::Status status =
      Authorize(peer, RuleOf(path), path, now, [] { return std::set<std::string>(); }, &caller);
  if (status.ok()) return caller.user;
  audit_.Record(EventOf(path, caller, peer), status, now);
  return status;
}

absl::Status Guard::CheckRole(const loop::Peer& peer,
                              const std::string& path,
                              const TableName& name) {
  const MethodRule& rule = RuleOf(path);
  const Timestamp now = clock_.Now();
  std::set<std::string> databases;
  if (!name.database.empty()) databases.insert(name.database);
  Identity caller;
  absl::Status status = Authorize(peer, rule, path, now, [&] { return databases; }, &caller);
  if (status.ok() && !rule.audited) return status;
  AuditEvent event = EventOf(path, caller, peer);
  if (!name.table.empty()) event.target = "name=" + name.ToString();
  audit_.Record(event, status, now);
  return status;
}

loop::Reach Guard::ReachOf(const std::vector<std::string>& roots,
                           const loop::Peer& peer,
                           const state::State& state) const {
  const Identity caller = policy_.Authenticate(peer, clock_.Now()).value_or(Identity());
  // Whoever set the property that a duty follows may have a role on that database only.
  const std::optional<std::string>& duty = peer.duty_in_database;
  if (duty ? !policy_.has_database_grants() : caller.roles.Has(Role::kWriter)) return {};
  std::map<std::string, bool> directories;
  const auto add = [&](const std::string& database, const std::string& location) {
    const bool writable = duty ? database == *duty : caller.Has(Role::kWriter, database);
    if (!location.empty()) directories[location] |= writable;
    for (const std::string& root : roots)
      directories[fs::JoinPath(root, database + ".db")] |= writable;
  };
  for (const state::DatabaseInfo& database : state.catalog().Databases("", INT64_MAX))
    add(database.row.name, database.row.location);
  // A database comes into being with its first table.
  for (const Grants* grants : caller.grants) {
    for (const auto& [database, roles] : grants->databases) add(database, "");
  }
  return {std::string(caller.user), std::move(directories)};
}

absl::Status Guard::Authenticate(const loop::Peer& peer) const {
  const absl::ReaderMutexLock lock(&policy_mutex_);
  return policy_.Authenticate(peer, clock_.Now()).status();
}

std::string Guard::UserOf(const loop::Peer& peer) const {
  return EventOf("", policy_.Authenticate(peer, clock_.Now()).value_or(Identity()), peer).user;
}

void Guard::SetPolicy(Policy policy) {
  const absl::MutexLock lock(&policy_mutex_);
  policy_ = std::move(policy);
}

void Guard::AuditCall(const loop::Peer& peer,
                      const std::string& action,
                      const std::string& target,
                      const absl::Status& outcome) {
  const Timestamp now = clock_.Now();
  const Identity caller = policy_.Authenticate(peer, now).value_or(Identity());
  AuditEvent event = EventOf(action, caller, peer);
  event.target = target;
  audit_.Record(event, outcome, now);
}

void Guard::Audit(const std::string& action,
                  const std::string& target,
                  const absl::Status& outcome) {
  audit_.Record({.action = action, .target = target}, outcome, clock_.Now());
}

}  // namespace skep::access
