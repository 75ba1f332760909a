// What authentication and metrics cost, and how the daemon behaves under overload.

#include <algorithm>
#include <fstream>
#include <thread>

#include <fmt/format.h>

#include "proto/wire/token.h"
#include "tests/bench/rpc/cycles.h"
#include "tests/bench/rpc/figures.h"
#include "tests/bench/rpc/http2_load.h"
#include "tests/bench/rpc/measure.h"
#include "tests/bench/rpc/methods.h"

#include "proto/skep/v1/transaction_service.grpc.pb.h"

namespace skep::bench {
namespace {

constexpr char kToken[] = "skep_0123456789abcdefghijklmnopqrstuvwxyzABCDEFG";
constexpr int kServerLimit = 512;  // the defaults of server.max_in_flight and its limit per client
constexpr int kClientLimit = 64;
constexpr int kTurnsPerRound = 10;
constexpr int kLeases = 1000;
constexpr std::chrono::seconds kLease{1};

// A client that keeps transactions with the shortest lease open, and sends an oversized request
// with each heartbeat.
class Bystander {
 public:
  explicit Bystander(const std::string& endpoint)
      : connection_(endpoint, 1), stub_(v1::TransactionService::NewStub(connection_.channel(0))) {
    v1::OpenTransactionsRequest request;
    request.set_user("bystander");
    request.set_count(kLeases);
    request.mutable_txn_timeout()->set_seconds(kLease.count());
    v1::OpenTransactionsResponse opened;
    grpc::ClientContext context;
    Must(stub_->OpenTransactions(&context, request, &opened), "open");
    for (int i = 0; i < kLeases; ++i) heartbeat_.add_txn_ids(opened.first_txn_id() + i);
    thread_ = std::jthread([this](const std::stop_token& stop) { SendHeartbeats(stop); });
    prober_ = std::jthread([this](const std::stop_token& stop) { SendOversized(stop); });
  }

  void Stop() {
    prober_ = {};
    thread_ = {};
  }
  int lost() const { return lost_; }
  double slowest_heartbeat_ms() const { return slowest_heartbeat_ms_; }
  const std::vector<double>& refusals_ms() const { return refusals_ms_; }

 private:
  static double MillisSince(std::chrono::steady_clock::time_point start) {
    const auto took = std::chrono::steady_clock::now() - start;
    return std::chrono::duration<double, std::milli>(took).count();
  }

  void SendHeartbeats(const std::stop_token& stop) {
    for (bool last = false; !last;) {
      last = stop.stop_requested();
      const auto start = std::chrono::steady_clock::now();
      grpc::ClientContext context;
      v1::HeartbeatTransactionsResponse response;
      Must(stub_->HeartbeatTransactions(&context, heartbeat_, &response), "heartbeat");
      lost_ = response.aborted_size();
      slowest_heartbeat_ms_ = std::max(slowest_heartbeat_ms_, MillisSince(start));
      std::this_thread::sleep_until(start + std::chrono::milliseconds(kLease) / 3);
    }
  }

  void SendOversized(const std::stop_token& stop) {
    v1::OpenTransactionsRequest request;
    request.set_user("bystander");
    request.set_count(kLeases + 1);
    do {
      const auto start = std::chrono::steady_clock::now();
      grpc::ClientContext context;
      v1::OpenTransactionsResponse response;
      if (stub_->OpenTransactions(&context, request, &response).ok())
        Must({grpc::StatusCode::INTERNAL, "accepted"}, "an oversized request");
      refusals_ms_.push_back(MillisSince(start));
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    } while (!stop.stop_requested());
  }

  LoadGenerator connection_;
  std::unique_ptr<v1::TransactionService::Stub> stub_;
  v1::HeartbeatTransactionsRequest heartbeat_;
  int lost_ = 0;
  double slowest_heartbeat_ms_ = 0;
  std::vector<double> refusals_ms_;
  std::jthread thread_;
  std::jthread prober_;
};

void Add(const LoadResult& turn, LoadResult* total) {
  total->calls += turn.calls;
  total->errors += turn.errors;
  total->seconds += turn.seconds;
}

double Goodput(const LoadResult& result) {
  return static_cast<double>(result.calls - result.errors) / result.seconds;
}

}  // namespace

std::vector<Figure> SecurityFigures(const Places& places, const Effort& effort) {
  const std::string tokens = places.dir + "/tokens";
  std::ofstream(tokens) << "bench writer " << wire::FormatDigest(wire::DigestOf(kToken)) << "\n";
  const auto plain = Bed::Daemon(places, "plain");
  const auto secure = Bed::Daemon(places,
                                  "secure",
                                  {{"--auth.enabled", "true"},
                                   {"--auth.token-file", tokens},
                                   {"--monitor.listen", "127.0.0.1:0"}});
  secure->load().set_token(kToken);
  Figure figure{
      "durable call with tokens and metrics ÷ without", Figure::Bound::kAtLeast, 0.9, 0.95};
  Cycles plain_cycles(false);
  Cycles secure_cycles(false);
  for (int round = -1; round < effort.rounds; ++round) {  // the first one warms up
    const Measured without =
        Measure(plain->server(), plain->load(), plain_cycles.Calls(), effort.calls, kClientLimit);
    const Measured with = Measure(
        secure->server(), secure->load(), secure_cycles.Calls(), effort.calls, kClientLimit);
    if (round < 0) continue;
    figure.values.push_back(with.load.rate() / without.load.rate());
    figure.note = fmt::format("{:.0f}/s of {:.0f}/s, cpu {:.1f} of {:.1f} µs",
                              with.load.rate(),
                              without.load.rate(),
                              with.cpu_us,
                              without.cpu_us);
  }
  return {figure};
}

std::vector<Figure> OverloadFigures(const Places& places, const Effort& effort) {
  const auto bed =
      Bed::Daemon(places,
                  "overload",
                  {{"--server.max-in-flight", std::to_string(kServerLimit)},
                   {"--server.max-in-flight-per-client", std::to_string(kClientLimit)}});
  constexpr int kCallers = 10 * kServerLimit;
  Http2Load few(bed->endpoint(), kServerLimit / kClientLimit);
  Http2Load many(bed->endpoint(), kCallers / kClientLimit);
  Bystander bystander(bed->endpoint());
  Cycles cycles(false);
  Figure goodput{"goodput at ten times the call limit ÷ best", Figure::Bound::kAtLeast, 0.9, 0.95};
  for (int round = -1; round < effort.rounds; ++round) {  // the first one warms up
    // The loads take short turns, so that a change in the machine's speed affects them alike.
    LoadResult half, full, overloaded;
    for (int turn = 0; turn < kTurnsPerRound; ++turn) {
      Add(few.Run(cycles.Calls(), effort.calls / 2, kServerLimit / 2), &half);
      Add(many.Run(cycles.Calls(), effort.calls / 2, kCallers), &overloaded);
      Add(few.Run(cycles.Calls(), effort.calls / 2, kServerLimit), &full);
    }
    if (round < 0) continue;
    const double best = std::max(Goodput(half), Goodput(full));
    goodput.values.push_back(Goodput(overloaded) / best);
    goodput.note = fmt::format("{:.0f}/s of {:.0f}/s, {} of {} refused",
                               Goodput(overloaded),
                               best,
                               overloaded.errors,
                               overloaded.calls);
  }
  bystander.Stop();
  return {goodput,
          {"leases lost meanwhile",
           Figure::Bound::kAtMost,
           0,
           0,
           {static_cast<double>(bystander.lost())},
           fmt::format(
               "of {}; slowest heartbeat {:.0f} ms", kLeases, bystander.slowest_heartbeat_ms())},
          {"ms to refuse an oversized request meanwhile",
           Figure::Bound::kNone,
           0,
           0,
           bystander.refusals_ms()}};
}

}  // namespace skep::bench
