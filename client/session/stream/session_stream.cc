#include "client/session/stream/session_stream.h"

#include <algorithm>
#include <utility>

#include "client/session/transport/rpc.h"
#include "proto/wire/base_wire.h"

namespace skep::client {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// One message under way, one being put together behind it.
constexpr size_t kMessagesUnderWay = 2;
constexpr int kOperationsPerMessage = 2'048;
constexpr int64_t kBytesPerMessage = 2 << 20;  // a server takes four
// What may be sent before the welcome says how much.
constexpr int64_t kFirstOperations = 64;
constexpr int64_t kFirstBytes = 1 << 20;
// Before anything is known of leases: a sixth of it is half of what a call usually has.
constexpr std::chrono::seconds kFirstLease{30};

const FieldDescriptor* FieldFor(const Descriptor* request) {
  static const auto* const fields = [] {
    auto* map = new std::map<const Descriptor*, const FieldDescriptor*>;
    const auto* oneof = v1::SessionOperation::descriptor()->FindOneofByName("request");
    for (int i = 0; i < oneof->field_count(); ++i) {
      (*map)[oneof->field(i)->message_type()] = oneof->field(i);
    }
    return map;
  }();
  const auto found = fields->find(request);
  return found == fields->end() ? nullptr : found->second;
}

bool IsBeat(const FieldDescriptor* field) {
  return field->number() == v1::SessionOperation::kHeartbeatTransactionsFieldNumber;
}

}  // namespace

SessionStream::SessionStream(Ports ports, Aborted aborted)
    : ports_(ports),
      aborted_(std::move(aborted)),
      lease_(kFirstLease),
      heard_(ports.clock.MonoNow()),
      wrote_(heard_),
      retry_at_(heard_),
      pause_(0),
      timer_due_(heard_) {}

SessionStream::~SessionStream() { Stop(); }

bool SessionStream::streaming() const {
  absl::MutexLock lock(&mutex_);
  if (state_ != State::kUnary) return state_ != State::kStopped;
  return ports_.clock.MonoNow() >= retry_at_;
}

SessionStream::Counts SessionStream::counts() const {
  absl::MutexLock lock(&mutex_);
  return counts_;
}

void SessionStream::Stop() {
  Later later;
  Connection open;
  std::vector<Connection> retired;
  v1::SessionRequest last;
  {
    absl::MutexLock lock(&mutex_);
    if (state_ == State::kStopped) return;
    if (state_ == State::kOpen && !writing_) {
      AddSeen(last);
      last.set_end(true);
    }
    state_ = State::kStopped;
    alive_->store(false);
    ++connections_;  // an event that is already waiting for the mutex is ignored
    if (timer_) ports_.executor.Cancel(*timer_);
    timer_.reset();
    open = std::move(connection_);
    retired.swap(retired_);
    const TransportReply cancelled{
        absl::CancelledError("the session is closed"), std::nullopt, true};
    while (!deadlines_.empty()) Finish(*OperationPtr(deadlines_.begin()->second), cancelled, later);
    queue_.clear();
    sent_.clear();
    waiting_.clear();
  }
  if (open && last.end()) open->Close(last);
  open.reset();
  retired.clear();
  for (auto& task : later) task();
}

// ---- calls ----

void SessionStream::Call(const std::string& method,
                         std::shared_ptr<const Message> request,
                         std::shared_ptr<Message> response,
                         MonoTime deadline,
                         Done done) {
  const FieldDescriptor* const field = FieldFor(request->GetDescriptor());
  auto operation = std::make_shared<Operation>();
  operation->method = method;
  operation->field = field;
  operation->request = std::move(request);
  operation->response = std::move(response);
  operation->deadline = deadline;
  operation->done = std::move(done);
  bool unary = field == nullptr;
  Later later;
  if (!unary) {
    absl::MutexLock lock(&mutex_);
    if (state_ == State::kUnary && ports_.clock.MonoNow() >= retry_at_) {
      state_ = State::kIdle;
    }
    // A beat does not wait for a stream that is not there, but it is a reason to have one again.
    unary = state_ == State::kUnary || (IsBeat(field) && state_ != State::kOpen);
    if (unary) {
      ++counts_.unary;
      if (state_ == State::kIdle && ports_.clock.MonoNow() >= retry_at_) Connect();
      Pump();
      Arm();
    } else {
      Enqueue(std::move(operation), later);
    }
  }
  for (auto& task : later) task();
  if (unary) CallUnary(*operation, std::move(operation->done));
}

void SessionStream::HoldBack(absl::FunctionRef<void()> start) {
  ++holders_;
  start();
  --holders_;
}

void SessionStream::Flush() {
  absl::MutexLock lock(&mutex_);
  Pump();
  Arm();
}

void SessionStream::CallUnary(Operation& operation, Done done) {
  if (operation.request->GetDescriptor() == v1::BeginTransactionRequest::descriptor()) {
    return ports_.executor.Post([done = std::move(done)]() mutable {
      done({absl::UnimplementedError("a fused begin needs a stream"), std::nullopt, true});
    });
  }
  const bool beat = operation.field != nullptr && IsBeat(operation.field);
  (beat ? ports_.heartbeats : ports_.calls)
      .Call(operation.method,
            operation.request,
            operation.response,
            operation.deadline,
            std::move(done));
}

void SessionStream::Enqueue(OperationPtr operation, Later& later) {
  if (state_ == State::kStopped) {
    later.push_back([this, done = std::move(operation->done)]() mutable {
      ports_.executor.Post([done = std::move(done)]() mutable {
        done({absl::CancelledError("the session is closed"), std::nullopt, false});
      });
    });
    return;
  }
  operation->ticket = ++last_ticket_;
  operation->bytes = static_cast<int64_t>(operation->request->ByteSizeLong());
  SetDue(operation, operation->deadline);
  if (IsBeat(operation->field)) {
    urgent_ = true;
    // Before all that has no number yet.
    const auto at = std::find_if(
        queue_.begin(), queue_.end(), [](const OperationPtr& other) { return other->number == 0; });
    queue_.insert(at, std::move(operation));
  } else {
    queue_.push_back(std::move(operation));
  }
  if (state_ == State::kIdle && ports_.clock.MonoNow() >= retry_at_) Connect();
  Pump();
  Arm();
}

void SessionStream::SetDue(const OperationPtr& operation, MonoTime due) {
  deadlines_.erase({operation->due, operation->ticket});
  operation->due = due;
  deadlines_[{due, operation->ticket}] = operation;
}

void SessionStream::Finish(Operation& operation, TransportReply reply, Later& later) {
  deadlines_.erase({operation.due, operation.ticket});
  if (!operation.done) return;
  later.push_back([done = std::exchange(operation.done, nullptr),
                   reply = std::move(reply)]() mutable { done(std::move(reply)); });
}

// ---- writing ----

void SessionStream::Connect() {
  if (id_.empty()) {
    const Uuid id = MakeUuid(ports_.random);
    id_.assign(id.begin(), id.end());
  }
  const MonoTime now = ports_.clock.MonoNow();
  if (!Unanswered()) heard_ = now;
  retry_at_ = now + std::max<std::chrono::nanoseconds>(pause_, std::chrono::milliseconds(50));
  state_ = State::kConnecting;
  ++epoch_;
  ++connections_;
  ++counts_.streams;
  hello_sent_ = false;
  writing_ = false;
  messages_.clear();
  const auto here = [this, alive = alive_, number = connections_](auto event) {
    return [this, alive, number, event](auto&&... arguments) {
      if (alive->load()) (this->*event)(number, std::forward<decltype(arguments)>(arguments)...);
    };
  };
  connection_ = ports_.connector.Open(
      {here(&SessionStream::Received), here(&SessionStream::Written), here(&SessionStream::Ended)});
}

bool SessionStream::MayWrite() const {
  if (!connection_ || writing_ || holders_ > 0) return false;
  if (state_ == State::kConnecting) return !hello_sent_;
  return state_ == State::kOpen && (urgent_ || messages_.size() < kMessagesUnderWay);
}

void SessionStream::Pump() {
  if (!MayWrite()) return;
  v1::SessionRequest message;
  const MonoTime now = ports_.clock.MonoNow();
  if (!hello_sent_) {
    AddHello(message);
  } else {
    AddOperations(message);
    if (message.operations_size() == 0 && now - wrote_ < lease_ / 3) return;
  }
  AddSeen(message);
  writing_ = true;
  wrote_ = now;
  ++counts_.messages;
  connection_->Write(message);
}

// A session that begins brings its first operations along; one that goes on learns first what
// arrived.
void SessionStream::AddHello(v1::SessionRequest& message) {
  hello_sent_ = true;
  message.mutable_hello()->set_session_id(id_);
  message.mutable_hello()->set_epoch(epoch_);
  message.mutable_hello()->set_resume(known_);
  if (known_) return;
  credit_operations_ = kFirstOperations;
  credit_bytes_ = kFirstBytes;
  AddOperations(message);
}

// Beats are shortened once: what goes again on another stream of the session says the same.
void SessionStream::ShortenBeats() {
  std::vector<OperationPtr> beats;
  std::vector<const SessionBeats::Beat*> requests;
  for (const OperationPtr& operation : queue_) {
    if (!IsBeat(operation->field) || operation->shortened) continue;
    beats.push_back(operation);
    requests.push_back(static_cast<const SessionBeats::Beat*>(operation->request.get()));
  }
  const auto shortened = beats_.Shorten(requests);
  for (size_t i = 0; i < beats.size(); ++i) beats[i]->shortened = shortened[i];
}

void SessionStream::AddOperations(v1::SessionRequest& message) {
  int64_t bytes = 0;
  if (urgent_) ShortenBeats();
  urgent_ = false;
  while (!queue_.empty() && message.operations_size() < kOperationsPerMessage) {
    const OperationPtr operation = queue_.front();
    const bool given_up = !operation->done;
    if (given_up && operation->number == 0) {
      queue_.pop_front();
      continue;
    }
    const bool credit = std::ssize(sent_) < credit_operations_ &&
                        (sent_.empty() || sent_bytes_ + operation->bytes <= credit_bytes_);
    // What was numbered before goes again whatever the credit: the server counts it once.
    if (operation->number == 0 && !credit && !IsBeat(operation->field)) break;
    if (bytes > 0 && bytes + operation->bytes > kBytesPerMessage) break;
    queue_.pop_front();
    if (operation->number == 0) {
      if (sent_.empty()) heard_ = ports_.clock.MonoNow();
      operation->number = next_number_++;
      sent_[operation->number] = operation;
      sent_bytes_ += operation->bytes;
    }
    if (message.operations_size() == 0) messages_.insert(operation->number);
    v1::SessionOperation* const to = message.add_operations();
    to->set_number(operation->number);
    ++counts_.operations;
    // Nobody waits for it any more: only its number is needed, so that there is no gap.
    if (given_up) continue;
    bytes += operation->bytes;
    to->GetReflection()
        ->MutableMessage(to, operation->field)
        ->CopyFrom(operation->shortened ? *operation->shortened : *operation->request);
  }
}

void SessionStream::AddSeen(v1::SessionRequest& message) {
  message.set_answered_below(seen_below_);
  for (const int64_t number : seen_above_) message.add_answered_above(number);
  message.set_notices_below(notices_below_);
}

void SessionStream::NoteSeen(int64_t number) {
  if (number < seen_below_) return;
  seen_above_.insert(number);
  while (!seen_above_.empty() && *seen_above_.begin() == seen_below_) {
    seen_above_.erase(seen_above_.begin());
    ++seen_below_;
  }
}

void SessionStream::Written(int64_t connection) {
  absl::MutexLock lock(&mutex_);
  if (connection != connections_) return;
  writing_ = false;
  Pump();
  Arm();
}

// ---- time ----

bool SessionStream::Unanswered() const {
  return !sent_.empty() || (state_ == State::kConnecting && !queue_.empty());
}

std::chrono::nanoseconds SessionStream::Patience() const { return lease_ / 6; }

// One timer for all that is due; it may fire early.
void SessionStream::Arm() {
  if (state_ == State::kStopped) return;
  MonoTime due = MonoTime::max();
  if (!deadlines_.empty()) due = deadlines_.begin()->first.first;
  const bool streaming = state_ == State::kOpen || state_ == State::kConnecting;
  if (streaming && Unanswered()) due = std::min(due, heard_ + Patience());
  if (streaming && writing_) due = std::min(due, wrote_ + Patience());
  if (state_ == State::kOpen && !writing_) due = std::min(due, wrote_ + lease_ / 3);
  if (state_ == State::kIdle && (!id_.empty() || !queue_.empty())) due = std::min(due, retry_at_);
  if (due == MonoTime::max()) return;
  if (timer_ && timer_due_ <= due) return;
  if (timer_) ports_.executor.Cancel(*timer_);
  timer_due_ = due;
  timer_ = ports_.executor.PostAt(due, [this, alive = alive_, number = ++timer_number_] {
    if (alive->load()) OnTimer(number);
  });
}

void SessionStream::OnTimer(uint64_t timer) {
  Later later;
  {
    absl::MutexLock lock(&mutex_);
    if (timer != timer_number_ || state_ == State::kStopped) return;
    timer_.reset();
    const MonoTime now = ports_.clock.MonoNow();
    Expire(now, later);
    const bool streaming = state_ == State::kOpen || state_ == State::kConnecting;
    const bool silent = Unanswered() && now - heard_ >= Patience();
    const bool stuck = writing_ && now - wrote_ >= Patience();
    if (streaming && (silent || stuck)) FallBack(later);
    const bool wanted = !id_.empty() || !queue_.empty();
    if (state_ == State::kIdle && wanted && now >= retry_at_) Connect();
    Pump();
    Arm();
  }
  for (auto& task : later) task();
}

void SessionStream::Expire(MonoTime now, Later& later) {
  while (!deadlines_.empty() && deadlines_.begin()->first.first <= now) {
    const OperationPtr operation = deadlines_.begin()->second;
    if (waiting_.erase(operation->number) > 0) {
      Finish(*operation, {}, later);  // WAITING, as the server said
      continue;
    }
    Finish(*operation,
           {absl::DeadlineExceededError("Deadline Exceeded"), std::nullopt, operation->number != 0},
           later);
  }
}

}  // namespace skep::client
