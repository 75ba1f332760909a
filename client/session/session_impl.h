#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "client/session/heartbeater.h"
#include "client/session/list_cache.h"
#include "client/session/stream/session_stream.h"
#include "client/session/transaction_core.h"
#include "client/session/transport/caller.h"
#include "skep/session.h"

namespace skep::client {

// What a session stands on. All of it must outlive the session's last call; `owned` may hold it.
struct SessionPorts {
  Transport& calls;
  Transport& heartbeats;  // its own channel
  Executor& executor;
  Executor& heartbeat_executor;  // its own thread
  Clock& clock;
  Random& random;  // thread-safe
  Blocker& blocker;
  std::shared_ptr<void> owned;  // destroyed before the session's own parts: ends calls under way
  SessionConnector* connector = nullptr;  // none: unary calls only
  EvaluatorFactory evaluator_factory = nullptr;
};

// Behind Session and all its transactions. Thread-safe.
class SessionImpl {
 public:
  SessionImpl(SessionOptions options, SessionPorts ports);
  ~SessionImpl();

  const SessionOptions& options() const { return options_; }
  EvaluatorFactory evaluator_factory() const { return evaluator_factory_; }
  // None: unary calls only.
  const SessionStream* stream() const { return stream_.get(); }
  Caller& caller() { return caller_; }
  Heartbeater& heartbeater() { return heartbeater_; }
  ListCache& lists() { return lists_; }
  Clock& clock() const { return caller_.clock(); }
  MonoTime CallDeadline() const { return clock().MonoNow() + options_.call_deadline; }
  std::chrono::milliseconds lock_wait() const { return options_.lock_deadline.value_or(LockOptions().wait); }

  // Lets the caller's thread wait, on the session's clock.
  void Sleep(std::chrono::milliseconds time);

  template <class Request>
  absl::StatusOr<typename Rpc<Request>::Response> Call(Request request) {
    return caller_.Call(std::move(request), CallDeadline());
  }
  // As Caller::Begin, but the request leaves in one message with the next call, so the server puts
  // both into one write batch. Make that call at once, or ask for the reply.
  template <class Request>
  std::function<absl::StatusOr<ResponseTo<Request>>()> BeginWithNext(Request request) {
    std::function<absl::StatusOr<ResponseTo<Request>>()> await;
    const auto start = [&] { await = caller_.Begin(std::move(request), CallDeadline()); };
    stream_ != nullptr ? stream_->HoldBack(start) : start();
    return [this, await] {
      if (stream_ != nullptr) stream_->Flush();
      return await();
    };
  }
  // Sends the commit of a transaction that has changed nothing, and ignores the reply.
  void CommitInBackground(TxnId txn);
  // Waits until those commits have ended, so that no listing shows their transactions.
  void AwaitBackgroundCommits();
  // Waits as for a lock if the cleaner is about to free the location that the request names.
  template <class Request>
  absl::StatusOr<ResponseTo<Request>> CallAfterPurge(const Request& request) {
    const MonoTime until = clock().MonoNow() + lock_wait();
    while (true) {
      auto answer = Call(request);
      if (MetadataOf(answer.status())["awaits"] != "purge" || clock().MonoNow() >= until)
        return answer;
      Sleep(std::chrono::milliseconds(100));
    }
  }
  // The pages of a List method merged into one. With a `limit`, as many as hold that many items,
  // and the token of the next.
  template <class Request>
  absl::StatusOr<ResponseTo<Request>> List(Request request, int64_t limit = 0) {
    ResponseTo<Request> all;
    absl::Status status =
        ListPages(Rpc<Request>::kMethod, std::make_shared<Request>(std::move(request)), limit, all);
    if (!status.ok()) return status;
    return all;
  }
  // Errors: kInvalidRequest if the method has no pages.
  absl::Status ListPages(const std::string& method,
                         const std::shared_ptr<google::protobuf::Message>& request,
                         int64_t limit,
                         google::protobuf::Message& all);

 private:
  std::unique_ptr<SessionStream> MakeStream(const SessionPorts& ports);

  const SessionOptions options_;
  const EvaluatorFactory evaluator_factory_;
  const std::unique_ptr<SessionStream> stream_;
  Caller caller_;
  Heartbeater heartbeater_;
  ListCache lists_;
  absl::Mutex mutex_;
  std::vector<std::shared_ptr<absl::Notification>> commits_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<void> owned_;  // last: goes first
};

// Session::Connect, which client/sql defines in order to give its evaluator.
absl::StatusOr<std::unique_ptr<Session>> ConnectSession(const SessionOptions& options,
                                                        EvaluatorFactory evaluator_factory);

// Threads, channels and the system's clock for one endpoint. Errors: kInvalidRequest for an
// endpoint that cannot be one.
absl::StatusOr<SessionPorts> MakeProductionPorts(const std::string& endpoint,
                                                 const Credentials& credentials);

}  // namespace skep::client
