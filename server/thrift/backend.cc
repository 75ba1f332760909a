#include "server/thrift/backend.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <absl/synchronization/notification.h>

#include "server/state/files/table_condition.h"

namespace skep::thrift {
namespace {

using google::protobuf::Message;
using google::protobuf::MessageLite;

// Lives on the stack of the caller, who waits until it is answered.
class LocalCall final : public loop::Call, public loop::Command {
 public:
  struct Arguments {
    loop::BatchCore& core;
    loop::Method& method;
    const loop::Peer& peer;
    const Message& request;
    Message& response;
    const Backend::Prepare& prepare;
  };

  explicit LocalCall(const Arguments& arguments) : arguments_(arguments) {}

  absl::Status Run() {
    arguments_.core.executor().Post([this] { arguments_.core.Run(*this); });
    answered_.WaitForNotification();
    return status_;
  }

  bool Read(MessageLite* request) override {
    request->CheckTypeAndMergeFrom(arguments_.request);
    return true;
  }
  void Reply(const MessageLite& response) override {
    arguments_.response.Clear();
    arguments_.response.CheckTypeAndMergeFrom(response);
    status_ = absl::OkStatus();
  }
  void Refuse(const absl::Status& status) override { status_ = status; }
  void Send() override {
    NotifyObservers(status_);
    // A waiter that has just called this may still be running, so the loop frees it.
    if (waiter() == nullptr) return answered_.Notify();
    arguments_.core.executor().Post([this] {
      KeepWaiter(nullptr);
      answered_.Notify();
    });
  }
  MonoTime deadline() const override { return deadline_; }
  const loop::Peer& peer() override { return arguments_.peer; }

  loop::Verdict Decide(state::State& state, state::Now now, state::Unit& unit) override {
    deadline_ = now.mono + Backend::kLockWait;
    if (arguments_.prepare) arguments_.prepare(state, now);
    loop::CallContext context{*this, arguments_.core, state, now, unit};
    return arguments_.method.run(context);
  }
  void Durable() override { Send(); }
  void Failed(const absl::Status& status) override {
    Refuse(status);
    Send();
  }

 private:
  const Arguments arguments_;
  MonoTime deadline_;
  absl::Status status_;
  absl::Notification answered_;
};

}  // namespace

Backend::Backend(std::vector<loop::Service> services,
                 loop::BatchCore& core,
                 duties::TableChecker& checker,
                 Authenticate authenticate,
                 CheckRole check_role,
                 AuditCall audit)
    : core_(core),
      checker_(checker),
      authenticate_(std::move(authenticate)),
      check_role_(std::move(check_role)),
      audit_(std::move(audit)) {
  for (loop::Service& service : services) {
    for (loop::Method& method : service.methods) {
      std::string request = method.path.substr(method.path.rfind('/') + 1) + "Request";
      methods_.emplace(std::move(request), std::move(method));
    }
  }
}

absl::Status Backend::Admit(const loop::Peer& peer, const std::string& method) {
  absl::Status status = authenticate_(peer);
  if (!status.ok()) Audit(peer, method.substr(0, 100), "", status);
  return status;
}

absl::Status Backend::Call(const loop::Peer& peer,
                           const Message& request,
                           Message* response,
                           const Prepare& prepare) {
  loop::Method& method = methods_.at(std::string(request.GetDescriptor()->name()));
  return AfterChecks(
      [&] { return LocalCall({core_, method, peer, request, *response, prepare}).Run(); });
}

absl::Status Backend::Authorize(const loop::Peer& peer,
                                const std::string& method,
                                const TableName& name) {
  const auto found = methods_.find(method + "Request");
  const std::string path = found == methods_.end() ? "/thrift/" + method : found->second.path;
  return port_.RunAndWait(
      [&](state::State&, state::Now, state::Unit&) { return check_role_(peer, path, name); });
}

void Backend::Audit(const loop::Peer& peer,
                    const std::string& action,
                    const std::string& target,
                    const absl::Status& outcome) {
  port_
      .RunAndWait([&](state::State&, state::Now, state::Unit&) {
        audit_(peer, action, target, outcome);
        return absl::OkStatus();
      })
      .IgnoreError();  // it stores nothing
}

absl::Status Backend::Run(const Command& command) {
  return AfterChecks([&] { return port_.RunAndWait(command); });
}

absl::Status Backend::AfterChecks(absl::FunctionRef<absl::Status()> attempt) {
  std::set<TableId> awaited;
  while (true) {
    absl::Status status = attempt();
    const std::optional<TableId> table = state::UncheckedTableOf(status);
    if (!table || !awaited.insert(*table).second) return status;
    AwaitCheck(*table);
  }
}

void Backend::AwaitCheck(TableId table) {
  constexpr absl::Duration kLongestStep = absl::Minutes(5);
  for (bool first = true, running = true; running; first = false) {
    const auto progress = std::make_shared<absl::Notification>();
    const auto waiter =
        std::make_shared<duties::TableChecker::Waiter>([progress] { progress->Notify(); });
    const absl::Status asked = port_.RunAndWait([&](state::State& state, state::Now, state::Unit&) {
      if (first) checker_.Begin(state, table);
      running = checker_.Await(state, {table}, waiter);
      return absl::OkStatus();
    });
    running = asked.ok() && running && progress->WaitForNotificationWithTimeout(kLongestStep);
  }
}

}  // namespace skep::thrift
