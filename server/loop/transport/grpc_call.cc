#include "server/loop/transport/grpc_call.h"

#include <zlib.h>

#include <memory>
#include <string_view>
#include <utility>

#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/message_lite.h>
#include <grpc/support/time.h>
#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/support/proto_buffer_reader.h>
#include <grpcpp/support/slice.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/release.h"
#include "proto/wire/status_wire.h"
#include "server/loop/transport/grpc_deadline.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::loop {
namespace {

constexpr std::chrono::seconds kDefaultDeadline{30};

grpc::Slice SliceOf(const google::protobuf::MessageLite& message) {
  const size_t size = message.ByteSizeLong();
  grpc::Slice slice(size);
  (void)message.SerializeWithCachedSizesToArray(const_cast<uint8_t*>(slice.begin()));
  return slice;
}

// The bytes live until the last of gRPC's threads has sent them.
grpc::Slice SliceOf(const std::shared_ptr<const std::string>& bytes) {
  using Holder = std::shared_ptr<const std::string>;
  auto* const holder = new Holder(bytes);
  return grpc::Slice(
      const_cast<char*>(bytes->data()),
      bytes->size(),
      [](void* held) { delete static_cast<Holder*>(held); },
      holder);
}

}  // namespace

std::string_view HeaderOf(const grpc::ServerContext& context, const char* key) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(key);
  if (found == metadata.end()) return {};
  return {found->second.data(), found->second.size()};
}

absl::Status InflateAndCheckSize(grpc::ByteBuffer* message, int64_t limit) {
  if (!message->Valid()) return absl::OkStatus();
  const auto size = static_cast<int64_t>(message->Length());
  if (size > limit) return wire::TooLarge(size, limit);
  // ByteBuffer does not tell this itself, but gRPC asserts that it has this representation.
  if ((*reinterpret_cast<grpc_byte_buffer**>(message))->data.raw.compression == GRPC_COMPRESS_NONE)
    return absl::OkStatus();
  std::string inflated;
  {
    grpc::ProtoBufferReader reader(message);
    google::protobuf::io::GzipInputStream stream(&reader);  // also reads "deflate"
    const void* bytes = nullptr;
    for (int count = 0; std::ssize(inflated) <= limit && stream.Next(&bytes, &count);)
      inflated.append(static_cast<const char*>(bytes), count);
    if (std::ssize(inflated) > limit) return wire::TooLarge(std::ssize(inflated), limit);
    if (stream.ZlibErrorCode() != Z_STREAM_END) return wire::NotParsed();
  }
  const grpc::Slice slice(inflated);
  *message = grpc::ByteBuffer(&slice, 1);
  return absl::OkStatus();
}

std::string_view ClientOf(const grpc::ServerContext& context) {
  return HeaderOf(context, wire::kClientIdKey);
}

absl::Status CheckReleaseOf(const grpc::ServerContext& context) {
  return wire::CheckRelease(HeaderOf(context, wire::kReleaseKey));
}

GrpcService::GrpcService(loop::Service service) : service_(std::move(service)) {
  for (const Method& method : service_.methods)
    paths_.insert(paths_.end(), {method.path, wire::CheckedPath(method.path)});
  for (int i = 0; i < path_count(); ++i) {
    AddMethod(new grpc::internal::RpcServiceMethod(  // the base class owns it
        paths_[i].c_str(),
        grpc::internal::RpcMethod::NORMAL_RPC,
        nullptr));
    MarkMethodRaw(i);
  }
}

void GrpcCall::Register(GrpcService& service, int path, grpc::ServerCompletionQueue* queue) {
  service_ = &service;
  path_ = path;
  context_.emplace();
  writer_.emplace(&*context_);
  events_left_ = 1;
  if (method().waits) {
    // An event more per call, so only where it can matter.
    context_->AsyncNotifyWhenDone(&ended_);
    events_left_ = 2;
  }
  service.Request(path, &*context_, &request_, &*writer_, queue, &arrived_);
}

void GrpcCall::Arrived(bool ok) {
  if (!ok) {  // the server is shut down; no other event follows
    transport_.Recycle(this);
    return;
  }
  transport_.Register(*service_, path_);
  const absl::Status admitted = Admit();
  if (!admitted.ok()) {
    Refuse(admitted);
    Send();
    return;
  }
  transport_.core_.Run(*this);
}

absl::Status GrpcCall::Admit() {
  SKEP_RETURN_IF_ERROR(CheckReleaseOf(*context_));
  SKEP_RETURN_IF_ERROR(InflateAndCheckSize(&request_, transport_.options_.max_message));
  SKEP_ASSIGN_OR_RETURN(client_,
                        transport_.admission_.Enter(method().call_class, ClientOf(*context_)));
  transport_.in_flight_.fetch_add(1, std::memory_order_relaxed);
  const MonoTime now = transport_.clock_.MonoNow();
  const gpr_timespec deadline = context_->raw_deadline();
  if (gpr_time_cmp(deadline, gpr_inf_future(deadline.clock_type)) == 0) {
    deadline_ = now + kDefaultDeadline;
  } else {
    deadline_ = FromGrpcDeadline(deadline, now);
    if (deadline_ <= now)
      return absl::DeadlineExceededError("the deadline passed before the call started");
  }
  return absl::OkStatus();
}

bool GrpcCall::Read(google::protobuf::MessageLite* request) {
  grpc::ProtoBufferReader reader(&request_);
  return reader.status().ok() && request->ParseFromZeroCopyStream(&reader);
}

void GrpcCall::Reply(const google::protobuf::MessageLite& response) {
  const grpc::Slice slice = SliceOf(response);
  response_ = grpc::ByteBuffer(&slice, 1);
  status_ = absl::OkStatus();
}

void GrpcCall::ReplyWith(const google::protobuf::MessageLite& response,
                         const std::shared_ptr<const std::string>& shared) {
  const grpc::Slice slices[] = {SliceOf(response), SliceOf(shared)};
  response_ = grpc::ByteBuffer(slices, 2);
  status_ = absl::OkStatus();
}

void GrpcCall::Refuse(const absl::Status& status) { status_ = status; }

void GrpcCall::Send() {
  sending_ = true;
  NotifyObservers(status_);
  if (status_.ok()) {
    writer_->Finish(response_, grpc::Status::OK, &sent_);
  } else {
    writer_->FinishWithError(wire::ToGrpc(status_), &sent_);
  }
}

Verdict GrpcCall::Decide(state::State& state, state::Now now, state::Unit& unit) {
  CallContext context{*this, transport_.core_, state, now, unit};
  const Verdict verdict = method().run(context);
  waits_ = verdict.release == Release::kParked;
  if (waits_) transport_.admission_.Wait(client_);
  return verdict;
}

bool GrpcCall::MayWait() const { return transport_.admission_.MayWait(*client_); }

int64_t GrpcCall::client() const { return ClientNumber(ClientOf(*context_)); }

const Peer& GrpcCall::peer() {
  if (!peer_) peer_ = transport_.PeerOf(*context_);
  return *peer_;
}

void GrpcCall::Failed(const absl::Status& status) {
  Refuse(status);
  Send();
}

void GrpcCall::Sent(bool) { Leave(); }

void GrpcCall::Ended(bool) {
  if (!sending_ && waiter() != nullptr) {
    transport_.core_.Leave(*waiter());
    Refuse(absl::CancelledError("the client gave up waiting"));
    Send();
  }
  Leave();
}

void GrpcCall::Leave() {
  if (--events_left_ > 0) return;
  if (client_ != nullptr) {
    if (waits_) {
      transport_.admission_.LeaveWaiting(client_);
    } else {
      transport_.admission_.Leave(client_);
    }
    transport_.in_flight_.fetch_sub(1, std::memory_order_relaxed);
  }
  client_ = nullptr;
  waits_ = sending_ = false;
  KeepWaiter(nullptr);
  peer_.reset();
  request_.Clear();
  response_.Clear();
  status_ = absl::OkStatus();
  writer_.reset();
  context_.reset();
  transport_.Recycle(this);
}

}  // namespace skep::loop
