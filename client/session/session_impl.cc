#include "client/session/session_impl.h"

#include <utility>

#include "client/session/session_clock.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::client {

namespace {

Transport& Either(const std::unique_ptr<SessionStream>& stream, Transport& unary) {
  return stream != nullptr ? static_cast<Transport&>(*stream) : unary;
}

}  // namespace

std::unique_ptr<SessionStream> SessionImpl::MakeStream(const SessionPorts& ports) {
  if (ports.connector == nullptr || !options_.stream) return nullptr;
  return std::make_unique<SessionStream>(
      SessionStream::Ports{ports.calls,
                           ports.heartbeats,
                           *ports.connector,
                           ports.executor,
                           ports.clock,
                           ports.random},
      [this](TxnId txn, AbortCause cause) { heartbeater_.EndedByServer(txn, cause); });
}

SessionImpl::SessionImpl(SessionOptions options, SessionPorts ports)
    : options_(std::move(options)),
      evaluator_factory_(ports.evaluator_factory),
      stream_(MakeStream(ports)),
      caller_(
          {Either(stream_, ports.calls), ports.executor, ports.clock, ports.random, ports.blocker},
          options_.retry),
      heartbeater_(
          Either(stream_, ports.heartbeats), ports.heartbeat_executor, ports.clock, ports.random),
      owned_(std::move(ports.owned)) {}

SessionImpl::~SessionImpl() {
  AwaitBackgroundCommits();
  heartbeater_.Stop();
  if (stream_ != nullptr) stream_->Stop();
}

void SessionImpl::Sleep(std::chrono::milliseconds time) {
  auto awake = std::make_shared<absl::Notification>();
  caller_.executor().PostAt(clock().MonoNow() + time, [awake] { awake->Notify(); });
  caller_.blocker().Wait(*awake);
}

void SessionImpl::CommitInBackground(TxnId txn) {
  const auto done = std::make_shared<absl::Notification>();
  {
    const absl::MutexLock lock(&mutex_);
    std::erase_if(commits_, [](const auto& one) { return one->HasBeenNotified(); });
    commits_.push_back(done);
  }
  auto request = std::make_shared<v1::CommitTransactionRequest>();
  request->set_txn_id(txn.value());
  caller_.Start(Rpc<v1::CommitTransactionRequest>::kMethod,
                std::move(request),
                std::make_shared<v1::CommitTransactionResponse>(),
                CallDeadline(),
                [done](const absl::Status&) { done->Notify(); });
}

void SessionImpl::AwaitBackgroundCommits() {
  absl::ReleasableMutexLock lock(&mutex_);
  const auto commits = commits_;
  lock.Release();
  for (const auto& done : commits) caller_.blocker().Wait(*done);
}

absl::Status SessionImpl::ListPages(const std::string& method,
                                    const std::shared_ptr<google::protobuf::Message>& request,
                                    int64_t limit,
                                    google::protobuf::Message& all) {
  const auto* size = request->GetDescriptor()->FindFieldByName("page_size");
  const auto* token = request->GetDescriptor()->FindFieldByName("page_token");
  const auto* items = all.GetDescriptor()->FindFieldByNumber(1);
  const auto* next = all.GetDescriptor()->FindFieldByName("next_page_token");
  if (size == nullptr || token == nullptr || next == nullptr) {
    return MakeError(ErrorReason::kInvalidRequest, method + " has no pages", {{"field", "method"}});
  }
  AwaitBackgroundCommits();
  const google::protobuf::Reflection& reflection = *all.GetReflection();
  for (int64_t left = limit == 0 ? INT64_MAX : limit; left > 0;) {
    request->GetReflection()->SetInt32(
        request.get(), size, static_cast<int32_t>(std::min(wire::kMaxPageSize, left)));
    const std::shared_ptr<google::protobuf::Message> page(all.New());
    SKEP_RETURN_IF_ERROR(caller_.Call(method, request, page, CallDeadline()));
    reflection.ClearField(&all, next);
    all.MergeFrom(*page);
    std::string next_token = reflection.GetString(*page, next);
    if (next_token.empty()) break;
    request->GetReflection()->SetString(request.get(), token, std::move(next_token));
    left -= reflection.FieldSize(*page, items);
  }
  return absl::OkStatus();
}

Clock& ClockOf(const Session& session) { return session.impl().clock(); }

}  // namespace skep::client
