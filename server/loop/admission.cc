#include "server/loop/admission.h"

#include <fmt/format.h>

#include "storage/model/errors.h"

namespace skep::loop {
namespace {

constexpr size_t kManyClients = 4096;

// `limit` of calls like this one, `why` there are no more of them.
absl::Status Overloaded(int64_t limit, std::string_view why) {
  return MakeError(ErrorReason::kOverloaded,
                   fmt::format("{} calls are in flight {}; wait and try again", limit, why),
                   {{"limit", std::to_string(limit)}});
}

}  // namespace

Admission::Client* Admission::Find(std::string_view client) {
  if (clients_.size() > kManyClients) {
    std::erase_if(clients_, [](const auto& entry) {
      return entry.second.in_flight == 0 && entry.second.waiting == 0;
    });
  }
  return &clients_[std::string(client)];
}

absl::StatusOr<Admission::Client*> Admission::Enter(CallClass call_class, std::string_view name) {
  Client* const client = Find(name);
  if (call_class == CallClass::kOrdinary) {
    if (draining_) {
      return MakeError(ErrorReason::kShuttingDown,
                       "the server is shutting down; repeat the call with the same request id");
    }
    const int64_t kept = limits_.in_flight / 4;
    const int64_t ordinary = limits_.in_flight - kept;
    if (in_flight_ >= ordinary) {
      return Overloaded(
          ordinary,
          fmt::format("on this server, and the other {} of server.max_in_flight = {} are reserved "
                      "for commits, aborts, heartbeats, releases and operators",
                      kept,
                      limits_.in_flight));
    }
    if (client->in_flight >= limits_.per_client) {
      return Overloaded(limits_.per_client,
                        "from this client, which is its limit (server.max_in_flight_per_client)");
    }
  }
  if (call_class == CallClass::kOperator && in_flight_ >= limits_.in_flight) {
    return Overloaded(limits_.in_flight,
                      "on this server, which is its limit (server.max_in_flight)");
  }
  ++in_flight_;
  ++client->in_flight;
  return client;
}

void Admission::Leave(Client* client) {
  --in_flight_;
  --client->in_flight;
}

bool Admission::MayWait(const Client& client) const {
  return waiting_ < kWaitingPerSlot * limits_.in_flight &&
         client.waiting < kWaitingPerSlot * limits_.per_client;
}

void Admission::Wait(Client* client) {
  Leave(client);
  ++waiting_;
  ++client->waiting;
}

void Admission::LeaveWaiting(Client* client) {
  --waiting_;
  --client->waiting;
}

}  // namespace skep::loop
