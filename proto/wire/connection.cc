#include "proto/wire/connection.h"

#include <unistd.h>

#include <utility>

#include <absl/synchronization/notification.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/channel.h"
#include "proto/wire/release.h"
#include "proto/wire/status_wire.h"
#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/thread_executor.h"
#include "storage/base/user_name.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"

namespace skep::wire {
namespace {

constexpr std::chrono::seconds kQuestionDeadline{2};
constexpr absl::Duration kSearchInterval = absl::Milliseconds(50);
constexpr absl::Duration kWatchInterval = absl::Seconds(1);
constexpr std::chrono::seconds kSearchTime{3};  // after the last failure

// Other errors come from a daemon that is serving.
bool MayHaveGone(const grpc::Status& status) {
  if (status.ok()) return false;
  const ErrorReason reason = ReasonOf(FromGrpc(status));
  return reason == ErrorReason::kShuttingDown ||
         (reason == ErrorReason::kUnspecified &&
          status.error_code() != grpc::StatusCode::UNIMPLEMENTED);
}

bool IsFromOlderDaemon(const grpc::Status& status) {
  const ErrorReason reason = ReasonOf(FromGrpc(status));
  return reason == ErrorReason::kDaemonTooOld ||
         (reason == ErrorReason::kUnspecified &&
          status.error_code() == grpc::StatusCode::UNIMPLEMENTED);
}

// As at a standby.
bool NothingListens(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED ||
         status.error_message().ends_with("Connection refused") ||
         status.error_message().ends_with("No such file or directory");
}

// As a server with TLS does to a client without.
bool HungUpAtOnce(const grpc::Status& status) {
  const std::string message = status.error_message();
  return FailedBeforeSending(status) &&
         (message.ends_with("Socket closed") || message.ends_with("Connection reset by peer"));
}

}  // namespace

bool FailedBeforeSending(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::UNAVAILABLE &&
         status.error_message().starts_with("failed to connect to all addresses");
}

grpc::Status CallAndWait(const std::shared_ptr<grpc::Channel>& channel,
                         grpc::ClientContext& context,
                         const std::string& path,
                         const google::protobuf::Message& request,
                         google::protobuf::Message* response) {
  grpc::TemplatedGenericStub<google::protobuf::Message, google::protobuf::Message> stub(channel);
  grpc::Status result;
  absl::Notification finished;
  stub.UnaryCall(&context, path, {}, &request, response, [&](const grpc::Status& status) {
    result = status;
    finished.Notify();
  });
  finished.WaitForNotification();
  return result;
}

absl::StatusOr<std::shared_ptr<Connection>> Connection::Open(
    const std::string& endpoints,
    const Credentials& credentials,
    const grpc::ChannelArguments& arguments,
    int channels) {
  std::vector<Address> addresses;
  for (const std::string& endpoint : SplitEndpoints(endpoints)) {
    SKEP_ASSIGN_OR_RETURN(Credentials resolved, ResolveCredentials(endpoint, credentials));
    addresses.push_back({endpoint, std::move(resolved)});
  }
  return std::shared_ptr<Connection>(new Connection(std::move(addresses), arguments, channels));
}

Connection::Connection(std::vector<Address> addresses,
                       const grpc::ChannelArguments& arguments,
                       int channels)
    : addresses_(std::move(addresses)), arguments_(arguments), channels_(channels) {
  const absl::MutexLock lock(&mutex_);
  Use(0, NewChannel(0));
  if (addresses_.size() == 1) return;
  failed_ = std::chrono::steady_clock::now();
  for (size_t i = 0; i < addresses_.size(); ++i)
    threads_.emplace_back([this, i] { KeepAsking(i); });
  while (failed_ && asked_.size() < addresses_.size()) changed_.Wait(&mutex_);
}

Connection::~Connection() {
  {
    const absl::MutexLock lock(&mutex_);
    closing_ = true;
    for (grpc::ClientContext* question : questions_) question->TryCancel();
    changed_.SignalAll();
  }
  for (std::thread& thread : threads_) thread.join();
}

std::shared_ptr<grpc::Channel> Connection::NewChannel(size_t address) const {
  grpc::ChannelArguments arguments = arguments_;
  // Otherwise channels to one address share a connection, and its wait to reconnect.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return OpenChannel(addresses_[address].endpoint, addresses_[address].credentials, arguments);
}

void Connection::Use(size_t address, std::shared_ptr<grpc::Channel> first) {
  current_ = address;
  channels_[0] = std::move(first);
  for (size_t i = 1; i < channels_.size(); ++i) channels_[i] = NewChannel(address);
}

void Connection::KeepAsking(size_t address) {
  SetThreadName("skep-find");
  do {
    Consider(address, Ask(address));
  } while (AwaitTurn(address));
}

bool Connection::AwaitTurn(size_t address) {
  const absl::MutexLock lock(&mutex_);
  const absl::Time start = absl::Now();
  while (!closing_) {
    const bool searching = failed_ && std::chrono::steady_clock::now() - *failed_ < kSearchTime;
    const absl::Duration interval = searching ? kSearchInterval : kWatchInterval;
    const absl::Duration left = interval - absl::AbsDuration(absl::Now() - start);
    if (left > absl::ZeroDuration()) {
      changed_.WaitWithTimeout(&mutex_, left);
    } else if (searching || (!calls_.empty() && address != current_)) {
      return true;
    } else {
      changed_.WaitWithTimeout(&mutex_, kWatchInterval);
    }
  }
  return false;
}

// A new channel each time, because an old one may still wait for a host that was cut off.
Connection::Answer Connection::Ask(size_t address) {
  Answer answer{grpc::Status::CANCELLED, NewChannel(address)};
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kQuestionDeadline);
  {
    const absl::MutexLock lock(&mutex_);
    if (closing_) return answer;
    questions_.insert(&context);
  }
  v1::FindActiveResponse response;
  answer.status = CallAndWait(answer.channel,
                              context,
                              "/skep.v1.AdminService/FindActive",
                              v1::FindActiveRequest(),
                              &response);
  answer.store_id = response.store_id();
  answer.epoch = response.epoch();
  const absl::MutexLock lock(&mutex_);
  questions_.erase(&context);
  return answer;
}

void Connection::Consider(size_t address, const Answer& answer) {
  const absl::MutexLock lock(&mutex_);
  if (closing_) return;
  const bool first = asked_.insert(address).second;
  if (first) changed_.SignalAll();
  if (MayHaveGone(answer.status)) {
    // If no daemon answers, calls should show the error that says most, such as one of TLS.
    if (first && failed_ && store_id_ == 0 && !NothingListens(answer.status))
      Use(address, answer.channel);
    return;
  }
  if (store_id_ != 0 && answer.store_id != store_id_) {
    if (answer.status.ok() && strangers_.insert(address).second) {
      Log(LogLevel::kError,
          "connection.other_store",
          {{"endpoint", addresses_[address].endpoint},
           {"advice", "it is not used; list only daemons that share one store"}});
    }
    return;
  }
  if (!failed_ && answer.epoch <= epoch_) return;
  if (address != current_ || answer.epoch != epoch_) {
    for (Call* call : calls_) {
      call->abandoned_ = true;
      call->context_.TryCancel();
    }
  }
  Use(address, answer.channel);
  store_id_ = answer.store_id;
  epoch_ = answer.epoch;
  failed_.reset();
  changed_.SignalAll();
}

Connection::Call::Call(Connection& connection, grpc::ClientContext& context, int channel)
    : connection_(connection), context_(context) {
  context.AddMetadata(kReleaseKey, kVersion);
  const absl::MutexLock lock(&connection_.mutex_);
  channel_ = connection_.channels_[channel];
  address_ = connection_.current_;
  if (!connection_.addresses_[address_].endpoint.starts_with("unix:")) {
    static const auto* const user = new std::string(UserName(::geteuid()));
    context.AddMetadata(kUserKey, *user);
  }
  if (connection_.addresses_.size() > 1) connection_.calls_.insert(this);
}

Connection::Call::~Call() {
  const absl::MutexLock lock(&connection_.mutex_);
  connection_.calls_.erase(this);
}

grpc::Status Connection::Call::Finish(const grpc::Status& status) {
  if (connection_.addresses_.size() > 1) {
    const absl::MutexLock lock(&connection_.mutex_);
    connection_.calls_.erase(this);
    if (!abandoned_ && MayHaveGone(status)) {
      connection_.failed_ = std::chrono::steady_clock::now();
      connection_.changed_.SignalAll();
    }
  }
  const auto& [endpoint, credentials] = connection_.addresses_[address_];
  if (IsFromOlderDaemon(status)) return ToGrpc(DaemonTooOld("skepd at " + endpoint, kVersion));
  if (HungUpAtOnce(status) && credentials.tls_ca.empty() && !endpoint.starts_with("unix:")) {
    return {status.error_code(),
            status.error_message() + "; " + endpoint +
                " probably uses TLS, so set SKEP_TLS_CA to the file of the CA that signed its "
                "certificate"};
  }
  // By this connection, or by a daemon that would not wait for it any longer.
  if (status.error_code() != grpc::StatusCode::CANCELLED) return status;
  return {grpc::StatusCode::UNAVAILABLE, "the daemon stopped serving during the call"};
}

}  // namespace skep::wire
