// Stopping a session stream while another thread delivers an event.

#include <thread>

#include "client/session/stream/session_stream.h"
#include "tests/client/session/fakes.h"

namespace skep::client {
namespace {

// Its connections call `on_write`, which runs with the stream's mutex held.
class HookedConnector final : public SessionConnector {
 public:
  std::unique_ptr<SessionConnection> Open(SessionEvents given) override {
    events = std::move(given);
    return std::make_unique<HookedConnection>(on_write);
  }

  SessionEvents events;
  std::function<void()> on_write;

 private:
  class HookedConnection final : public SessionConnection {
   public:
    explicit HookedConnection(std::function<void()> hook) : hook_(std::move(hook)) {}
    void Write(const v1::SessionRequest&) override { hook_(); }
    void Cancel() override {}
    void Close(const v1::SessionRequest&) override {}

   private:
    std::function<void()> hook_;
  };
};

TEST(SessionStream, StaysStoppedIfTheConnectionEndsDuringStop) {
  testing::ManualClock clock;
  FakeExecutor executor(clock);
  FakeServer server(executor, clock);
  HookedConnector connector;
  SystemRandom random;
  SessionStream stream({server, server, connector, executor, clock, random}, nullptr);

  // Both threads queue on the mutex, most likely in this order.
  std::thread stopper;
  std::thread network;
  connector.on_write = [&] {
    stopper = std::thread([&] { stream.Stop(); });
    std::this_thread::sleep_for(milliseconds(20));
    network = std::thread([&] { connector.events.ended(absl::UnavailableError("reset"), true); });
    std::this_thread::sleep_for(milliseconds(20));
  };
  stream.Call(Rpc<v1::CommitTransactionRequest>::kMethod,
              std::make_shared<v1::CommitTransactionRequest>(),
              std::make_shared<v1::CommitTransactionResponse>(),
              clock.MonoNow() + seconds(5),
              [](const TransportReply&) {});
  stopper.join();
  network.join();
  EXPECT_FALSE(stream.streaming());
  EXPECT_EQ(executor.timers(), 0U);
}

}  // namespace
}  // namespace skep::client
