#include "server/loop/transport/grpc_stream.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/slice.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/release.h"
#include "proto/wire/status_wire.h"
#include "server/loop/transport/grpc_call.h"
#include "storage/model/errors.h"

namespace skep::loop {
namespace {

constexpr size_t kMaxQueued = 64;

grpc::Status ShuttingDown() {
  return wire::ToGrpc(
      MakeError(ErrorReason::kShuttingDown, "the server is shutting down; open the stream again"));
}

std::string BytesOf(grpc::ByteBuffer* buffer) {
  grpc::Slice slice;
  if (!buffer->DumpToSingleSlice(&slice).ok()) return {};
  return {reinterpret_cast<const char*>(slice.begin()), slice.size()};
}

}  // namespace

class GrpcStreamService::Call final : public Stream {
 public:
  Call(GrpcStreamService& service, int path) : service_(service), path_(path) {
    context_.AsyncNotifyWhenDone(&ended_);
    service_.RequestAsyncBidiStreaming(
        path_, &context_, &stream_, service_.queue_, service_.queue_, &arrived_);
  }

  int64_t client() const override { return ClientNumber(ClientOf(context_)); }
  int method() const override { return path_ / 2; }
  Peer peer() const override { return peer_; }
  std::string user() const override { return user_; }

  void WriteBytes(std::string message) override {
    if (status_ || over_ || !Admit()) return;
    grpc::Slice slice(message);
    queued_.emplace_back(&slice, 1);
    if (queued_.size() > kMaxQueued) return Cut();
    Advance();
  }

  bool busy() const override { return writing_ || !queued_.empty(); }

  void Cut() override {
    if (over_) return;
    queued_.clear();
    status_ = {grpc::StatusCode::RESOURCE_EXHAUSTED, "the client is not reading"};
    context_.TryCancel();  // a write that the client does not take would hold up the status too
  }

  void Finish(const grpc::Status& status) override {
    if (status_ || over_) return;
    status_ = status;
    Advance();
  }

  bool started() const { return started_; }

 private:
  template <void (Call::*kHandler)(bool)>
  class Event final : public CompletionEvent {
   public:
    explicit Event(Call& call) : call_(call) {}
    void Complete(bool ok) override { (call_.*kHandler)(ok); }

   private:
    Call& call_;
  };

  void Arrived(bool ok) {
    if (!ok) return service_.Remove(this);  // the server is shut down
    started_ = true;
    events_ = 1;  // its end
    if (service_.closing_) {
      Finish(ShuttingDown());
      return;
    }
    service_.Register(path_);
    if (const absl::Status release = CheckReleaseOf(context_); !release.ok())
      return Finish(wire::ToGrpc(release));
    peer_ = service_.transport_->PeerOf(context_);
    if (Admit()) Read();
  }

  // Ends the stream if its client is not allowed to use it, or is no longer allowed to.
  bool Admit() {
    const auto& admit = service_.transport_->options().admit_stream;
    if (!admit) return true;
    const absl::StatusOr<std::string_view> user = admit(peer_, service_.paths_[path_ - path_ % 2]);
    if (user.ok()) {
      user_ = *user;
    } else {
      Finish(wire::ToGrpc(user.status()));
    }
    return user.ok();
  }

  void Read() {
    ++events_;
    stream_.Read(&incoming_, &read_);
  }

  void WasRead(bool ok) {
    --events_;
    if (!over_) {
      const int64_t limit = service_.transport_->options().max_message;
      const absl::Status fits = ok ? InflateAndCheckSize(&incoming_, limit) : absl::OkStatus();
      if (!fits.ok()) {
        Finish(wire::ToGrpc(fits));
      } else if (ok) {
        if (Admit()) service_.handler_.Message(*this, BytesOf(&incoming_));
        if (!status_) Read();
      } else {
        service_.handler_.HalfClosed(*this);
      }
    }
    RemoveIfDone();
  }

  // One operation of this direction at a time: the next message, or the end.
  void Advance() {
    if (writing_ || over_) return;
    if (!queued_.empty()) {
      writing_ = true;
      ++events_;
      outgoing_ = std::move(queued_.front());
      queued_.pop_front();
      stream_.Write(outgoing_, &written_);
    } else if (status_) {
      writing_ = true;
      finished_ = true;
      ++events_;
      stream_.Finish(*status_, &written_);
    }
  }

  void Written(bool ok) {
    --events_;
    // After the last operation, or a failure, nothing more can be sent; the end may still be to
    // come.
    writing_ = finished_ || !ok;
    Advance();
    if (!writing_ && !over_) service_.handler_.Writable(*this);
    RemoveIfDone();
  }

  void Ended(bool) {
    --events_;
    over_ = true;
    service_.handler_.Closed(*this);
    RemoveIfDone();
  }

  void RemoveIfDone() {
    if (over_ && events_ == 0) service_.Remove(this);
  }

  GrpcStreamService& service_;
  const int path_;
  Peer peer_;
  std::string user_;
  grpc::ServerContext context_;
  grpc::ServerAsyncReaderWriter<grpc::ByteBuffer, grpc::ByteBuffer> stream_{&context_};
  grpc::ByteBuffer incoming_;
  grpc::ByteBuffer outgoing_;
  std::deque<grpc::ByteBuffer> queued_;
  std::optional<grpc::Status> status_;
  bool started_ = false;
  bool writing_ = false;
  bool finished_ = false;
  bool over_ = false;
  int events_ = 0;  // that the queue still owes us
  Event<&Call::Arrived> arrived_{*this};
  Event<&Call::WasRead> read_{*this};
  Event<&Call::Written> written_{*this};
  Event<&Call::Ended> ended_{*this};
};

GrpcStreamService::GrpcStreamService(const std::vector<std::string>& paths, StreamHandler& handler)
    : handler_(handler) {
  for (const std::string& path : paths) paths_.insert(paths_.end(), {path, wire::CheckedPath(path)});
  for (size_t i = 0; i < paths_.size(); ++i) {
    AddMethod(new grpc::internal::RpcServiceMethod(  // the base class owns it
        paths_[i].c_str(),
        grpc::internal::RpcMethod::BIDI_STREAMING,
        nullptr));
    MarkMethodRaw(static_cast<int>(i));
  }
}

GrpcStreamService::~GrpcStreamService() = default;

void GrpcStreamService::Start(grpc::ServerCompletionQueue& queue, const GrpcTransport& transport) {
  queue_ = &queue;
  transport_ = &transport;
  for (size_t i = 0; i < paths_.size(); ++i) Register(static_cast<int>(i));
}

void GrpcStreamService::Register(int path) {
  calls_.push_back(std::make_unique<Call>(*this, path));
}

void GrpcStreamService::EndStreams() {
  closing_ = true;
  for (size_t i = 0; i < calls_.size(); ++i) {
    if (calls_[i]->started()) calls_[i]->Finish(ShuttingDown());
  }
}

void GrpcStreamService::Remove(Call* call) {
  const auto found = std::find_if(
      calls_.begin(), calls_.end(), [&](const auto& owned) { return owned.get() == call; });
  const std::unique_ptr<Call> gone = std::move(*found);
  calls_.erase(found);
}

}  // namespace skep::loop
