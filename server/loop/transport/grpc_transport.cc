#include "server/loop/transport/grpc_transport.h"

#include <fcntl.h>

#include <algorithm>
#include <climits>

#include <grpc/support/time.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_context.h>
#include <grpcpp/server_posix.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/token.h"
#include "server/loop/transport/grpc_call.h"
#include "server/loop/transport/grpc_deadline.h"
#include "server/loop/transport/identify.h"
#include "storage/base/endpoint.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/names.h"

namespace skep::loop {
namespace {

void SetLimits(const GrpcTransport::Options& options, grpc::ServerBuilder* builder) {
  // What gRPC itself refuses never reaches a handler and carries no reason of ours: so it lets
  // through what is a little too large, for us to refuse.
  constexpr int64_t kRoomToSayWhy = 2;
  builder->SetMaxReceiveMessageSize(
      static_cast<int>(std::min<int64_t>(options.max_message * kRoomToSayWhy, INT_MAX)));
  // gRPC 1.51 takes in all of a message before it checks the size. Beyond this, it cancels calls.
  const int64_t memory = 64 * std::max<int64_t>(options.max_message, 4 << 20);
  builder->SetResourceQuota(grpc::ResourceQuota().Resize(memory));
  // A call beyond this number is not even sent: those that wait must leave room for the commit that
  // they wait for.
  const int64_t streams = options.limits.in_flight * (1 + Admission::kWaitingPerSlot) +
                          options.spare_streams_per_connection;
  builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS,
                              static_cast<int>(std::min<int64_t>(streams, INT_MAX)));
  // gRPC 1.51 would inflate all of a message before it checks the size; see InflateAndCheckSize.
  builder->AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 10'000);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  // Frees the streams of a client whose host vanished without closing the connection.
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, 60'000);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 20'000);
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
}

// The common name of the client's verified certificate, or else its first URI or DNS name.
std::string CertificateName(const grpc::AuthContext& context) {
  for (const char* property : {"x509_common_name", "peer_uri", "peer_dns"}) {
    const std::vector<grpc::string_ref> values = context.FindPropertyValues(property);
    if (!values.empty() && !values[0].empty()) return {values[0].data(), values[0].size()};
  }
  return {};
}

}  // namespace

GrpcTransport::GrpcTransport(const Options& options,
                             std::vector<Service> services,
                             std::vector<std::unique_ptr<StreamService>> streams,
                             BatchCore& core,
                             Clock& clock)
    : options_(options),
      core_(core),
      clock_(clock),
      admission_(options.limits),
      streams_(std::move(streams)) {
  for (Service& service : services) {
    services_.push_back(std::make_unique<GrpcService>(std::move(service)));
  }
}

GrpcTransport::~GrpcTransport() = default;

absl::Status GrpcTransport::Start() {
  grpc::ServerBuilder builder;
  SetLimits(options_, &builder);
  for (const std::string& endpoint : options_.listen) {
    SKEP_ASSIGN_OR_RETURN(endpoints_.emplace_back(), listener_.Listen(endpoint, "server.listen"));
  }
  acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      options_.tls.cert.empty()
          ? grpc::InsecureServerCredentials()
          : wire::ServerTlsCredentials(options_.tls, options_.require_client_certificate));
  for (const auto& service : services_) builder.RegisterService(service.get());
  for (const auto& stream : streams_) builder.RegisterService(&stream->grpc_service());
  queue_ = builder.AddCompletionQueue();
  server_ = builder.BuildAndStart();
  if (server_ == nullptr) return absl::InternalError("gRPC cannot start; check the files of [tls]");
  for (const auto& service : services_) {
    for (int path = 0; path < service->path_count(); ++path) {
      for (int n = 0; n < service->MethodAt(path).registered; ++n) Register(*service, path);
    }
  }
  for (const auto& stream : streams_) stream->Start(*queue_, *this);
  listener_.Start(std::bind_front(&GrpcTransport::Adopt, this));
  return absl::OkStatus();
}

void GrpcTransport::Adopt(fs::UniqueFd connection) {
  Peer peer = IdentifyPeer(connection.get());
  if (peer.unix_user == nullptr || (peer.address != kUnixAddress && !options_.tls.cert.empty())) {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
    parameters.fd = connection.Release();
    return acceptor_->HandleNewConnection(&parameters);
  }
  {
    // A call names such a connection only by the descriptor, and may still be queued when that is
    // closed and reused. So a number that has served one user is never handed out for another.
    const absl::MutexLock lock(&peers_mutex_);
    while (true) {
      const Peer& last = local_peers_.try_emplace(connection.get(), peer).first->second;
      if (last.unix_user->uid == peer.unix_user->uid && last.address == peer.address) break;
      connection = fs::UniqueFd(::fcntl(connection.get(), F_DUPFD_CLOEXEC, connection.get() + 1));
      if (!connection.is_open()) return;
    }
    local_peers_[connection.get()] = std::move(peer);
  }
  grpc::AddInsecureChannelFromFd(server_.get(), connection.Release());
}

Peer GrpcTransport::PeerOf(const grpc::ServerContext& context) const {
  Peer peer{.address = context.peer()};
  if (peer.address.starts_with("fd:")) {
    const absl::MutexLock lock(&peers_mutex_);
    peer = local_peers_.at(ParseInt64(peer.address.substr(3)).value_or(-1));
  } else if (peer.address.starts_with("unix")) {
    peer.address = kUnixAddress;
  } else {
    // "ipv4:10.0.0.7:40123", or "ipv6:%5B::1%5D:40123"
    const std::string uri = UnescapePathComponent(peer.address);
    peer.host = HostOf(SplitAddress(uri.substr(uri.find(':') + 1)).host);
    peer.claimed_user = HeaderOf(context, wire::kUserKey).substr(0, wire::kMaxUserBytes);
    if (!options_.tls.ca.empty() && context.auth_context() != nullptr)
      peer.certificate_name = CertificateName(*context.auth_context());
  }
  const auto& metadata = context.client_metadata();
  if (const auto found = metadata.find(wire::kAuthorizationKey); found != metadata.end())
    peer.token_digest = wire::BearerTokenDigest({found->second.data(), found->second.size()});
  return peer;
}

Transport::Got GrpcTransport::Next(MonoTime deadline) {
  // A poll, the common case under load, needs no clock reading.
  const MonoTime now = deadline == MonoTime::min() ? deadline : clock_.MonoNow();
  switch (queue_->AsyncNext(&event_tag_, &event_ok_, ToGrpcDeadline(deadline, now))) {
    case grpc::CompletionQueue::GOT_EVENT:
      return Got::kEvent;
    case grpc::CompletionQueue::TIMEOUT:
      return Got::kNothing;
    case grpc::CompletionQueue::SHUTDOWN:
      break;
  }
  return Got::kClosed;
}

void GrpcTransport::Dispatch() {
  static_cast<CompletionEvent*>(event_tag_)->Complete(event_ok_);
  if (closing_) CloseQueueIfDone();
}

void GrpcTransport::Wake() {
  if (wake_pending_.exchange(true, std::memory_order_acq_rel)) return;
  absl::MutexLock lock(&wake_mutex_);
  if (queue_closed_) return;
  alarm_.Set(queue_.get(), gpr_now(GPR_CLOCK_MONOTONIC), &wake_event_);
}

void GrpcTransport::Drain() {
  admission_.Drain();
  for (const auto& stream : streams_) stream->Drain();
}

void GrpcTransport::CancelCalls() {
  for (const auto& call : calls_) call->Cancel();
}

void GrpcTransport::Close() {
  closing_ = true;
  Drain();
  for (const auto& stream : streams_) stream->EndStreams();
  CloseQueueIfDone();  // no event may be left that would come back to this
}

void GrpcTransport::Shutdown(std::chrono::system_clock::time_point deadline) {
  listener_.Stop();
  server_->Shutdown(deadline);
  server_down_.store(true, std::memory_order_release);
  Wake();
}

// A queue that is shut down takes no new operations, not even the answer of a call that is still
// here: so it is closed after the last call has ended.
void GrpcTransport::CloseQueueIfDone() {
  if (!server_down_.load(std::memory_order_acquire) || calls_.size() != free_.size()) return;
  for (const auto& stream : streams_) {
    if (!stream->Ended()) return;
  }
  absl::MutexLock lock(&wake_mutex_);
  if (queue_closed_) return;
  queue_closed_ = true;
  queue_->Shutdown();
}

void GrpcTransport::Register(GrpcService& service, int path) {
  if (!closing_) NewCall()->Register(service, path, queue_.get());
}

GrpcCall* GrpcTransport::NewCall() {
  if (!free_.empty()) {
    GrpcCall* const call = free_.back();
    free_.pop_back();
    return call;
  }
  calls_.push_back(std::make_unique<GrpcCall>(*this));
  return calls_.back().get();
}

void GrpcTransport::Recycle(GrpcCall* call) { free_.push_back(call); }

}  // namespace skep::loop
