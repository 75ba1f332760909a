#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "server/access/audit_log.h"
#include "server/access/method_rules.h"
#include "server/access/policy.h"
#include "server/loop/call.h"
#include "server/loop/reach.h"

namespace skep::access {

// Authenticates and authorizes calls, and audits them. Confined to the loop's thread once that
// runs; must outlive the methods it protects.
class Guard {
 public:
  Guard(Policy policy, AuditLog audit, const Clock& clock)
      : policy_(std::move(policy)), audit_(std::move(audit)), clock_(clock) {}

  // Puts the checks in front of the method's handler.
  void Protect(loop::Method& method);
  // For GrpcTransport::Options::admit_stream.
  absl::StatusOr<std::string_view> AdmitStream(const loop::Peer& peer, const std::string& path);
  // Whether `peer` has the role that the method needs on `name`, which may be only a database, or
  // empty. The audit log records this as it would a call of the method.
  absl::Status CheckRole(const loop::Peer& peer, const std::string& path, const TableName& name);

  // A writer on the whole server reaches all of `roots`, and one on a database its directories.
  loop::Reach ReachOf(const std::vector<std::string>& roots,
                      const loop::Peer& peer,
                      const state::State& state) const;

  // Whether the peer is anyone whom the policy knows or trusts. Unlike the rest, it is thread-safe.
  absl::Status Authenticate(const loop::Peer& peer) const;

  // The name that the audit log gives the peer.
  std::string UserOf(const loop::Peer& peer) const;

  void SetPolicy(Policy policy);
  void SetAuditLog(AuditLog audit) { audit_.Redirect(std::move(audit)); }
  // Records a call that was not checked here.
  void AuditCall(const loop::Peer& peer,
                 const std::string& action,
                 const std::string& target,
                 const absl::Status& outcome);
  // Records something that no call asked for.
  void Audit(const std::string& action, const std::string& target, const absl::Status& outcome);

 private:
  struct Request;

  // `named` gives the databases of the request. Sets `caller` as far as it is known, also on an
  // error.
  absl::Status Authorize(const loop::Peer& peer,
                         const MethodRule& rule,
                         const std::string& path,
                         Timestamp now,
                         absl::FunctionRef<std::set<std::string>()> named,
                         Identity* caller) const;
  absl::Status CheckRequest(Request& request, google::protobuf::Message& message);

  mutable absl::Mutex policy_mutex_;  // the loop's thread reads without it
  Policy policy_;
  AuditLog audit_;
  const Clock& clock_;
};

}  // namespace skep::access
