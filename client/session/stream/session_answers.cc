// What a session stream makes of what it hears: answers, grants, transactions that others ended.

#include <algorithm>
#include <utility>

#include "client/session/stream/session_stream.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/status_wire.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

using google::protobuf::FieldDescriptor;

// The answer of a waiting lock must not come behind the deadline of its call.
constexpr std::chrono::milliseconds kMargin{250};

// The response's field has the number of the request's.
const FieldDescriptor* ResponseField(const FieldDescriptor* request) {
  return v1::SessionAnswer::descriptor()->FindFieldByNumber(request->number());
}

bool IsWaiting(const google::protobuf::Message& response) {
  const auto* lock = dynamic_cast<const v1::AcquireLocksResponse*>(&response);
  if (lock != nullptr) return lock->state() == v1::LOCK_STATE_WAITING;
  const auto* begin = dynamic_cast<const v1::BeginTransactionResponse*>(&response);
  return begin != nullptr && begin->state() == v1::LOCK_STATE_WAITING;
}

}  // namespace

void SessionStream::Received(int64_t connection, v1::SessionResponse response) {
  Later later;
  {
    absl::MutexLock lock(&mutex_);
    if (connection != connections_ || state_ == State::kFencing) return;
    heard_ = ports_.clock.MonoNow();
    if (response.has_welcome()) Welcome(response.welcome());
    for (v1::SessionAnswer& answer : *response.mutable_answers()) Take(answer, later);
    for (const v1::SessionNotice& notice : response.notices()) Take(notice, later);
    Pump();
    Arm();
  }
  for (auto& task : later) task();
}

void SessionStream::Welcome(const v1::SessionWelcome& welcome) {
  state_ = State::kOpen;
  known_ = true;
  pause_ = std::chrono::milliseconds(0);
  credit_operations_ = std::max<int64_t>(welcome.credit_operations(), 1);
  credit_bytes_ = std::max<int64_t>(welcome.credit_bytes(), 1);
  const auto lease = wire::FromProto(welcome.session_lease(), "session_lease");
  if (lease.ok() && lease->count() > 0) {
    lease_ = std::min<std::chrono::nanoseconds>(lease_, *lease);
  }
  // What was sent and did not arrive goes again, before what is new: numbers have no gap.
  std::erase_if(queue_, [](const OperationPtr& operation) { return operation->number != 0; });
  for (auto it = sent_.rbegin(); it != sent_.rend() && it->first >= welcome.next_number(); ++it) {
    queue_.push_front(it->second);
  }
}

void SessionStream::Take(v1::SessionAnswer& answer, Later& later) {
  const int64_t number = answer.number();
  auto message = messages_.upper_bound(number);
  if (message != messages_.begin()) messages_.erase(--message);
  const auto found = sent_.find(number);
  if (found == sent_.end()) return;
  const OperationPtr operation = found->second;
  sent_.erase(found);
  sent_bytes_ -= operation->bytes;
  NoteSeen(number);
  NoteTransactions(*operation, answer);
  if (!operation->done) return;  // its deadline was first
  if (answer.has_error()) {
    return Finish(*operation,
                  {wire::FromProto(answer.error()), wire::RetryDelay(answer.error()), true},
                  later);
  }
  const auto* reflection = answer.GetReflection();
  const FieldDescriptor* const field = ResponseField(operation->field);
  if (!reflection->HasField(answer, field)) {
    return Finish(
        *operation,
        {MakeError(ErrorReason::kInternal,
                   "the server's answer to " + operation->method +
                       " cannot be parsed: check that server and client are the same version"),
         std::nullopt,
         true},
        later);
  }
  operation->response->GetReflection()->Swap(operation->response.get(),
                                             reflection->MutableMessage(&answer, field));
  if (!IsWaiting(*operation->response)) return Finish(*operation, {}, later);
  // The grant comes as a notice; without one the call is told WAITING in time.
  waiting_[number] = operation;
  const std::chrono::nanoseconds left = operation->deadline - ports_.clock.MonoNow();
  SetDue(operation, operation->deadline - std::min<std::chrono::nanoseconds>(kMargin, left / 4));
}

void SessionStream::NoteLease(const v1::OpenTransactionsResponse& opened) {
  const auto lease = wire::FromProto(opened.txn_timeout(), "txn_timeout");
  if (!lease.ok() || lease->count() <= 0) return;
  lease_ = std::min<std::chrono::nanoseconds>(lease_, *lease);
}

// What the session opened, whoever still waits for the answer, and what has ended.
void SessionStream::NoteTransactions(const Operation& operation, const v1::SessionAnswer& answer) {
  if (answer.has_open_transactions()) {
    const v1::OpenTransactionsResponse& opened = answer.open_transactions();
    NoteLease(opened);
    beats_.Opened(opened.first_txn_id(), opened.count());
  } else if (answer.has_begin_transaction()) {
    // One that waits is nobody's to name: what the session sends keeps it alive.
    NoteLease(answer.begin_transaction().transaction());
    if (answer.begin_transaction().state() == v1::LOCK_STATE_ACQUIRED) {
      beats_.Opened(answer.begin_transaction().transaction().first_txn_id(), 1);
    }
  } else if (answer.has_commit_transaction()) {
    const auto& commit = static_cast<const v1::CommitTransactionRequest&>(*operation.request);
    beats_.Ended(commit.txn_id());
  } else if (answer.has_abort_transactions()) {
    for (const int64_t txn : answer.abort_transactions().aborted()) beats_.Ended(txn);
  } else if (answer.has_heartbeat_transactions() && operation.shortened) {
    beats_.Answered(static_cast<const SessionBeats::Beat&>(*operation.shortened));
  }
}

void SessionStream::Take(const v1::SessionNotice& notice, Later& later) {
  if (notice.number() < notices_below_) return;  // again
  notices_below_ = notice.number() + 1;
  if (notice.has_begun() && notice.begun().state() == v1::LOCK_STATE_ACQUIRED) {
    beats_.Opened(notice.begun().transaction().first_txn_id(), 1);
  }
  if (notice.has_lock() || notice.has_begun() || notice.has_failed()) {
    const auto found = waiting_.find(notice.operation());
    if (found == waiting_.end()) return;  // it was told WAITING, and goes on by itself
    const OperationPtr operation = found->second;
    waiting_.erase(found);
    if (operation->done && notice.has_lock()) operation->response->CopyFrom(notice.lock());
    if (operation->done && notice.has_begun()) operation->response->CopyFrom(notice.begun());
    TransportReply reply;
    if (notice.has_failed()) {
      reply = {wire::FromProto(notice.failed()), wire::RetryDelay(notice.failed()), true};
    }
    Finish(*operation, std::move(reply), later);
  } else if (notice.has_aborted_by_server()) {
    const auto cause = wire::FromProto(notice.aborted_by_server().abort_cause(), "abort_cause");
    later.push_back([this,
                     txn = TxnId(notice.aborted_by_server().txn_id()),
                     cause = cause.ok() ? *cause : AbortCause::kNone] { aborted_(txn, cause); });
  }
}

}  // namespace skep::client
