#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/inlined_vector.h>
#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <google/protobuf/message_lite.h>

#include "server/loop/admission.h"
#include "server/loop/batch_core.h"
#include "server/loop/command.h"
#include "server/loop/peer.h"
#include "server/state/commands.h"
#include "storage/base/clock.h"

namespace google::protobuf {
class Message;
}

namespace skep::v1 {
class SessionNotice;
}

namespace skep::loop {

// Brings a client a word that it does not wait for: number and operation are filled in on the way.
// Valid as long as the core; a session that is gone hears nothing.
using SendNotice = std::function<void(v1::SessionNotice&)>;
// What is to be done when a request that was queued has ended, one way or the other: at the least
// the client is told. Not called for a request whose unit was not stored.
using WhenLockEnds = absl::AnyInvocable<void(const state::LockAnswer&, const SendNotice&)>;

// One unary call as its handler sees it, whatever carried it here. Confined to the loop's thread.
//
// An answer is prepared by Reply or Refuse (the last one counts) and leaves when the command is
// durable. A call whose verdict was kParked or kLater is answered by Reply or Refuse followed by
// Send.
class Call {
 public:
  virtual ~Call() = default;

  // False: the bytes are no such message.
  virtual bool Read(google::protobuf::MessageLite* request) = 0;
  virtual void Reply(const google::protobuf::MessageLite& response) = 0;
  // An answer of which a part is the same for many: `shared` holds fields of the response that
  // `response` leaves out, encoded. A transport sends them from where they lie.
  virtual void ReplyWith(const google::protobuf::MessageLite& response,
                         const std::shared_ptr<const std::string>& shared);
  virtual void Refuse(const absl::Status& status) = 0;
  virtual void Send() = 0;

  // The answer comes later and will have about so many bytes.
  virtual void ExpectAnswer(size_t /*bytes*/) {}

  // When the client gives up; a call without a deadline has 30 s.
  virtual MonoTime deadline() const = 0;
  // A number for the process that calls, the same for all its calls; 0: it did not say who it is.
  virtual int64_t client() const { return 0; }
  virtual const Peer& peer();
  // Whether the call must take effect before the client's later ones, as in a session stream.
  virtual bool ordered() const { return false; }
  // Keeps those later calls, except heartbeats, from being decided until this one is answered.
  virtual void HoldLaterCalls() {}
  // Whether the client has been promised that the call will not run any more.
  virtual bool withdrawn() const { return false; }

  // For a call whose lock request was queued by the unit that is open. True: whoever carries the
  // call waits for the end of the request in its stead (a session), so that WAITING is the answer
  // now. False: the call itself has to wait.
  virtual bool WatchLock(LockId, WhenLockEnds) { return false; }
  // False: too many calls wait already, this one is told WAITING and asks again.
  virtual bool MayWait() const { return true; }
  // The call opens these transactions: who carries it may want to hear of their end.
  virtual void Opens(TxnId /*first*/, int64_t /*count*/) {}
  // The call asked for this lock outside any transaction.
  virtual void Asks(LockId) {}
  // The client learns by the answer that these have ended.
  virtual void Ends(std::vector<TxnId> /*txns*/, std::vector<LockId> /*locks*/) {}
  // What the client has opened by whatever carries the call, and has not left. False: nothing that
  // is carried alone has anything.
  virtual bool AddOwn(const std::vector<TxnId>& /*left*/, state::Heartbeat* /*beat*/) {
    return false;
  }

  // Who answers this call when a lock is granted; lives as long as the call. Where the client
  // leaves before that, the transport lets it leave the queue (Method::waits).
  void KeepWaiter(std::unique_ptr<LockWaiter> waiter) { waiter_ = std::move(waiter); }
  LockWaiter* waiter() const { return waiter_.get(); }

  // Runs `observer` with the outcome, just before the reply is sent.
  using Observer = absl::AnyInvocable<void(const absl::Status&)>;
  void Observe(Observer observer) { observers_.push_back(std::move(observer)); }

 protected:
  // For Send. Forgets the observers.
  void NotifyObservers(const absl::Status& outcome);

 private:
  std::unique_ptr<LockWaiter> waiter_;
  absl::InlinedVector<Observer, 2> observers_;
};

// Call::client of a process by the name that it gives itself.
int64_t ClientNumber(std::string_view name);

// What a handler may use while it decides.
struct CallContext {
  Call& call;
  BatchCore& core;
  state::State& state;
  state::Now now;
  state::Unit& unit;
  // If set, the handler calls it with the parsed request, which it may change or refuse.
  std::function<absl::Status(google::protobuf::Message&)> check_request = nullptr;
};

// One method of a service. The transport keeps `registered` calls ready for it, so that a burst is
// taken without waiting for the loop.
struct Method {
  std::string path;  // "/skep.v1.LockService/AcquireLocks"
  CallClass call_class = CallClass::kOrdinary;
  int registered = 4;
  bool waits = false;  // may wait for a lock: its calls notice when the client is gone
  absl::AnyInvocable<Verdict(CallContext&)> run;
};

// Puts something in front of a method's handler: access control, metrics.
using MethodWrapper = std::function<void(Method&)>;

// The methods of one service, by their order. `name` is the full one: "skep.v1.LockService".
struct Service {
  std::string name;
  std::vector<Method> methods;
};

}  // namespace skep::loop
