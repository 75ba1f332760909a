#include "client/session/transport/grpc_transport.h"

#include <utility>

#include <grpcpp/impl/codegen/proto_utils.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/release.h"
#include "proto/wire/status_wire.h"
#include "storage/base/random.h"

namespace skep::client {
namespace {

std::string DrawClientId() {
  SystemRandom random;
  return FormatUuid(MakeUuid(random));
}

}  // namespace

absl::StatusOr<std::shared_ptr<wire::Connection>> OpenConnection(const std::string& endpoints,
                                                                 const Credentials& credentials,
                                                                 int channels) {
  grpc::ChannelArguments arguments;
  // A restarted server is found soon; gRPC's own defaults are a second and two minutes.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES,
                   0);  // retries are the caller's, who marks them as repeats
  return wire::Connection::Open(endpoints, credentials, arguments, channels);
}

struct GrpcTransport::Pending {
  Pending(wire::Connection& connection, int channel) : route(connection, context, channel) {}

  std::string method;
  grpc::ClientContext context;
  wire::Connection::Call route;
  grpc::ByteBuffer request;
  grpc::ByteBuffer reply;
  std::shared_ptr<google::protobuf::Message> response;
  Done done;
};

GrpcTransport::GrpcTransport(std::shared_ptr<wire::Connection> connection,
                             Clock& clock,
                             int channel)
    : clock_(clock),
      client_id_(DrawClientId()),
      connection_(std::move(connection)),
      channel_(channel) {}

GrpcTransport::~GrpcTransport() {
  closing_ = true;
  absl::MutexLock lock(&mutex_);
  for (Pending* call : pending_) call->context.TryCancel();
  auto none_left = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return pending_.empty(); };
  mutex_.Await(absl::Condition(&none_left));
}

void GrpcTransport::Call(const std::string& method,
                         std::shared_ptr<const google::protobuf::Message> request,
                         std::shared_ptr<google::protobuf::Message> response,
                         MonoTime deadline,
                         Done done) {
  auto* call = new Pending(*connection_, channel_);
  call->method = wire::CheckedPath(method);
  call->response = std::move(response);
  call->done = std::move(done);
  call->context.AddMetadata(wire::kClientIdKey, client_id_);
  call->context.set_deadline(
      std::chrono::system_clock::now() +
      std::chrono::duration_cast<std::chrono::system_clock::duration>(deadline - clock_.MonoNow()));
  bool own_buffer = false;
  grpc::Status serialized = grpc::SerializationTraits<google::protobuf::Message>::Serialize(
      *request, &call->request, &own_buffer);
  {
    absl::MutexLock lock(&mutex_);
    pending_.insert(call);
  }
  // An empty buffer would be sent if this failed; it fails only for messages above 2 GiB.
  if (!serialized.ok()) call->context.TryCancel();
  grpc::GenericStub stub(call->route.channel());
  stub.UnaryCall(&call->context,
                 call->method,
                 grpc::StubOptions(),
                 &call->request,
                 &call->reply,
                 [this, call](grpc::Status status) { Finish(call, status); });
}

void GrpcTransport::Finish(Pending* call, const grpc::Status& status) {
  TransportReply reply;
  grpc::Status outcome = closing_ ? status : call->route.Finish(status);
  if (outcome.ok()) {
    outcome = grpc::SerializationTraits<google::protobuf::Message>::Deserialize(
        &call->reply, call->response.get());
    if (!outcome.ok()) {
      outcome = {grpc::StatusCode::INTERNAL,
                 "the server's answer to " + call->method + " cannot be parsed"};
    }
  }
  reply.status = wire::FromGrpc(outcome);
  reply.retry_after = wire::RetryDelay(outcome);
  reply.maybe_sent = !wire::FailedBeforeSending(outcome);
  call->done(std::move(reply));
  call->done = nullptr;
  absl::MutexLock lock(&mutex_);
  pending_.erase(call);
  delete call;
}

}  // namespace skep::client
