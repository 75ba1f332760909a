#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <google/protobuf/message.h>

#include "server/duties/checks/table_checker.h"
#include "server/loop/call.h"
#include "server/loop/loop_port.h"

namespace skep::thrift {

// Runs the handlers of gRPC methods for callers on other threads. Thread-safe.
class Backend {
 public:
  // How long a call may wait for a lock before the reply says WAITING.
  static constexpr std::chrono::seconds kLockWait{1};

  // Runs on the loop's thread just before the handler, and may complete the request.
  using Prepare = std::function<void(const state::State&, state::Now)>;

  using Command = std::function<absl::Status(state::State&, state::Now, state::Unit&)>;

  // As access::Guard::CheckRole. Runs on the loop's thread.
  using CheckRole =
      std::function<absl::Status(const loop::Peer&, const std::string& path, const TableName&)>;

  // As access::Guard::AuditCall. Runs on the loop's thread.
  using AuditCall = std::function<void(const loop::Peer&,
                                       const std::string& action,
                                       const std::string& target,
                                       const absl::Status&)>;

  // As access::Guard::Authenticate. Runs on any thread.
  using Authenticate = std::function<absl::Status(const loop::Peer&)>;

  // `core` and `checker` must outlive the backend, and the loop must run while calls are made.
  Backend(std::vector<loop::Service> services,
          loop::BatchCore& core,
          duties::TableChecker& checker,
          Authenticate authenticate,
          CheckRole check_role,
          AuditCall audit);

  // Whether `peer` may call any method at all. A refusal is audited under `method`.
  absl::Status Admit(const loop::Peer& peer, const std::string& method);

  // Calls the method that the type of `request` is named after, and waits for its reply.
  absl::Status Call(const loop::Peer& peer,
                    const google::protobuf::Message& request,
                    google::protobuf::Message* response,
                    const Prepare& prepare);

  // For work that is done without a call: whether `peer` has the role that `method`, such as
  // "UpdateTable", needs on a table or database. The audit log shows it under that method. One
  // that gRPC lacks has its rule under "/thrift/".
  absl::Status Authorize(const loop::Peer& peer, const std::string& method, const TableName& name);

  void Audit(const loop::Peer& peer,
             const std::string& action,
             const std::string& target,
             const absl::Status& outcome);

  // Runs `command` on the loop's thread, with no check of roles, and waits until it is durable.
  absl::Status Run(const Command& command);

 private:
  // Thrift clients do not retry. So an attempt that is refused for an unchecked table is made again
  // after the check.
  absl::Status AfterChecks(absl::FunctionRef<absl::Status()> attempt);
  void AwaitCheck(TableId table);

  std::unordered_map<std::string, loop::Method> methods_;  // by the name of the request
  loop::BatchCore& core_;
  loop::LoopPort port_{core_, core_.executor()};
  duties::TableChecker& checker_;
  const Authenticate authenticate_;
  const CheckRole check_role_;
  const AuditCall audit_;
};

}  // namespace skep::thrift
