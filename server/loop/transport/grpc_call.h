#pragma once

// The production form of Call: one object serves any unary method, is registered with the
// completion queue, filled by an arrival, decided, answered and recycled. Private to the transport.

#include <optional>
#include <string>
#include <vector>

#include <grpcpp/impl/service_type.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_unary_call.h>
#include <grpcpp/support/byte_buffer.h>

#include "server/loop/call.h"
#include "server/loop/transport/grpc_transport.h"

namespace skep::loop {

// The value of a call's metadata; empty: none.
std::string_view HeaderOf(const grpc::ServerContext& context, const char* key);

// Inflates a compressed message, but no further than `limit`. Errors: kInvalidRequest.
absl::Status InflateAndCheckSize(grpc::ByteBuffer* message, int64_t limit);

// The name that the calling process gives itself; empty: none.
std::string_view ClientOf(const grpc::ServerContext& context);

// Errors: kDaemonTooOld.
absl::Status CheckReleaseOf(const grpc::ServerContext& context);

// A service whose methods deliver raw bytes to the completion queue. Each has two paths: its own,
// and its wire::CheckedPath.
class GrpcService final : public grpc::Service {
 public:
  explicit GrpcService(loop::Service service);

  int path_count() const { return static_cast<int>(paths_.size()); }
  Method& MethodAt(int path) { return service_.methods[path / 2]; }
  void Request(int path,
               grpc::ServerContext* context,
               grpc::ByteBuffer* request,
               grpc::ServerAsyncResponseWriter<grpc::ByteBuffer>* writer,
               grpc::ServerCompletionQueue* queue,
               void* tag) {
    RequestAsyncUnary(path, context, request, writer, queue, queue, tag);
  }

 private:
  loop::Service service_;
  std::vector<std::string> paths_;
};

class GrpcCall final : public Call, public Command {
 public:
  explicit GrpcCall(GrpcTransport& transport) : transport_(transport) {}

  // Waits for an arrival at one of the service's paths.
  void Register(GrpcService& service, int path, grpc::ServerCompletionQueue* queue);

  // Ends it, if it is in flight.
  void Cancel() {
    if (client_ != nullptr) context_->TryCancel();
  }

  // Call
  bool Read(google::protobuf::MessageLite* request) override;
  void Reply(const google::protobuf::MessageLite& response) override;
  void ReplyWith(const google::protobuf::MessageLite& response,
                 const std::shared_ptr<const std::string>& shared) override;
  void Refuse(const absl::Status& status) override;
  void Send() override;
  MonoTime deadline() const override { return deadline_; }
  int64_t client() const override;
  const Peer& peer() override;
  bool MayWait() const override;

  // Command
  Verdict Decide(state::State& state, state::Now now, state::Unit& unit) override;
  void Durable() override { Send(); }
  void Failed(const absl::Status& status) override;

 private:
  template <void (GrpcCall::*kHandler)(bool)>
  class Event final : public CompletionEvent {
   public:
    explicit Event(GrpcCall& call) : call_(call) {}
    void Complete(bool ok) override { (call_.*kHandler)(ok); }

   private:
    GrpcCall& call_;
  };

  void Arrived(bool ok);
  void Sent(bool ok);
  void Ended(bool ok);  // the call is over for gRPC: answered, or the client is gone
  absl::Status Admit();
  void Leave();
  Method& method() { return service_->MethodAt(path_); }

  GrpcTransport& transport_;
  GrpcService* service_ = nullptr;
  int path_ = 0;
  std::optional<grpc::ServerContext> context_;
  std::optional<grpc::ServerAsyncResponseWriter<grpc::ByteBuffer>> writer_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
  absl::Status status_;
  std::optional<Peer> peer_;
  MonoTime deadline_{};
  Admission::Client* client_ = nullptr;  // of the admission; none: refused there
  bool waits_ = false;                   // for a lock: without a slot
  bool sending_ = false;
  int events_left_ = 0;  // that must come before the object is recycled
  Event<&GrpcCall::Arrived> arrived_{*this};
  Event<&GrpcCall::Sent> sent_{*this};
  Event<&GrpcCall::Ended> ended_{*this};
};

}  // namespace skep::loop
