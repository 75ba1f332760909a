#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include <absl/status/statusor.h>

namespace skep::loop {

enum class CallClass {
  kOrdinary,
  kOperator,  // the questions by which one finds out who is in the way: also the slots that are
              // kept from ordinary calls
  kReserved,  // commit, abort, heartbeat, release: always let through, so that nobody loses a
              // transaction to load
};

// How many calls may be in flight. Ordinary calls may take three quarters of the slots and each
// client its share; reserved ones always get through. Confined to the loop's thread.
//
// A call that waits for a lock gives its slot back: those that it waits for need them. Of such
// calls there may be kWaitingPerSlot for each slot.
class Admission {
 public:
  struct Limits {
    int64_t in_flight = 512;
    int64_t per_client = 64;
  };
  static constexpr int64_t kWaitingPerSlot = 16;
  // Calls of one client.
  struct Client {
    int64_t in_flight = 0;  // without those that wait
    int64_t waiting = 0;
  };
  explicit Admission(const Limits& limits) : limits_(limits) {}

  // Whose call it is: it is counted until Leave, or as one that waits from Wait until LeaveWaiting.
  // Errors: kOverloaded; kShuttingDown while draining.
  absl::StatusOr<Client*> Enter(CallClass call_class, std::string_view client);
  void Leave(Client* client);
  bool MayWait(const Client& client) const;
  void Wait(Client* client);
  void LeaveWaiting(Client* client);

  // From now on ordinary calls are refused.
  void Drain() { draining_ = true; }
  bool draining() const { return draining_; }
  int64_t in_flight() const { return in_flight_; }

 private:
  const Limits limits_;
  bool draining_ = false;
  int64_t in_flight_ = 0;
  int64_t waiting_ = 0;
  Client* Find(std::string_view client);

  // Each client seen; those without calls go when it grows.
  std::unordered_map<std::string, Client> clients_;
};

}  // namespace skep::loop
