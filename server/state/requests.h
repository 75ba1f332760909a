#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "server/state/state.h"
#include "storage/model/rows.h"

namespace skep::state {

// A number for the content of a request, so that one id with two contents is noticed. FNV-1a,
// stable across versions: it is stored.
class Fingerprint {
 public:
  Fingerprint& Add(std::string_view text);
  Fingerprint& Add(int64_t number);
  int64_t value() const { return static_cast<int64_t>(hash_); }

 private:
  void AddByte(uint8_t byte);
  uint64_t hash_ = 14695981039346656037u;
};

// A slot of the ring is found by the id that stands there: the index keeps four bytes a request,
// and what leaves the ring is taken out without reading anything but its own row. All bytes of an
// id count, with a seed of the process: ids are the clients' choice. Sixteen ids that differ in
// their last four bits only, which is how a session numbers its operations, are neighbours in the
// index.
class RequestSlotHash {
 public:
  using is_transparent = void;
  explicit RequestSlotHash(const std::vector<RequestRow>* slots) : slots_(slots) {}
  size_t operator()(const std::array<uint8_t, 16>& id) const;
  size_t operator()(int32_t slot) const {
    return (*this)((*slots_)[static_cast<size_t>(slot)].request_id);
  }

 private:
  const std::vector<RequestRow>* slots_;
};

class RequestSlotEq {
 public:
  using is_transparent = void;
  explicit RequestSlotEq(const std::vector<RequestRow>* slots) : slots_(slots) {}
  bool operator()(int32_t a, int32_t b) const { return a == b; }
  bool operator()(int32_t slot, const std::array<uint8_t, 16>& id) const {
    return (*slots_)[static_cast<size_t>(slot)].request_id == id;
  }

 private:
  const std::vector<RequestRow>* slots_;
};

// The creating calls answered lately, in a ring of fixed size. Confined to the loop thread.
class RequestRing {
 public:
  // Below 2^31 requests. Room for all of them is taken at once, untouched: an index that grew would
  // read every id again, in one of the clients' calls.
  explicit RequestRing(int64_t capacity);
  RequestRing(const RequestRing&) = delete;  // the index points to the slots
  RequestRing& operator=(const RequestRing&) = delete;

  // The record of this request; nullptr if it is new, or if the caller wants no repetition.
  // Errors: kRequestIdReused where the id belongs to another request; kRequestIdExpired where the
  // caller repeats a request that is not known (any more).
  absl::StatusOr<const RequestRow*> Find(const RequestKey& key,
                                         RequestKind kind,
                                         int64_t fingerprint) const;

  // Remembers an answer; no-op without an id. `is_live(row)`: what the record's request created
  // still lives; such a record is passed over when the ring comes round to it, up to a bound.
  void Record(const RequestKey& key,
              RequestRow row,
              const std::function<bool(const RequestRow&)>& is_live,
              Unit& unit);

  void Load(const StoredState& stored);
  void Store(StoredState& out) const;  // rows; the counter apart
  void StoreCounters(CounterRow& out) const { out.next_request_slot = next_; }

 private:
  int64_t capacity_;
  int64_t next_ = 0;               // slot
  std::vector<RequestRow> slots_;  // grows to capacity_
  absl::flat_hash_set<int32_t, RequestSlotHash, RequestSlotEq> by_id_{
      0, RequestSlotHash(&slots_), RequestSlotEq(&slots_)};
};

}  // namespace skep::state
