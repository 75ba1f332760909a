#pragma once

// What the state stores about the server as a whole, beside its rows. Each value is an attachment
// without an owner, whose key is the prefix and a name. docs/internals/store.md gives the formats,
// which must not change.

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/base/clock.h"
#include "storage/model/ids.h"

namespace skep::state {

template <class Value>
struct StoredKey {
  std::string_view prefix;
};

struct Present {};

struct MarkerValue {
  std::string id;
  int64_t generation = 0;
};

// The first and the last write batch that noted something.
struct NotedBetween {
  int64_t first = 0;
  int64_t last = 0;
};

struct LeftTrash {
  CommitSeq seq;
  Timestamp left_at{};
  bool held = false;
  friend bool operator==(const LeftTrash&, const LeftTrash&) = default;
};

inline constexpr StoredKey<MarkerValue> kRootMarkerKey{"skep.root:"};  // by root
inline constexpr StoredKey<NotedBetween> kRowPlaceKey{"skep.rows."};   // by "TABLE KIND PLACE"
// By directory.
inline constexpr StoredKey<LeftTrash> kTrashInsideKey{"skep.trash.inside."};
inline constexpr StoredKey<LeftTrash> kTrashBesideKey{"skep.trash.beside."};
inline constexpr StoredKey<int64_t> kTrashLimitKey{"skep.trash.limit"};  // in bytes
// Of the upgrade from release 0.3.0 or earlier, or the epoch if there was none.
inline constexpr StoredKey<Timestamp> kUpgradeTimeKey{"skep.upgrade_time"};
// By a time in milliseconds: changes with that time were really made at some earlier one.
inline constexpr StoredKey<Present> kClockCorrectionKey{"skep.clock."};
// The latest time that was moved back, until the clock reaches it.
inline constexpr StoredKey<Timestamp> kClockLeadKey{"skep.clock.lead"};
// No earlier state is known by its time.
inline constexpr StoredKey<Timestamp> kClockTrustedKey{"skep.clock.trusted"};
// By a run of the daemon: the highest transaction id at its last replication.
inline constexpr StoredKey<int64_t> kReplicationRunKey{"skep.run."};
inline constexpr StoredKey<Timestamp> kReplicaRoundKey{"skep.round."};  // by "STORE.DB.TABLE"
// By Thrift client: the write batch that noted it.
inline constexpr StoredKey<int64_t> kCapableClientKey{"skep.client:"};
// By "TABLE.WRITE_ID": an open write that declares each partition before it writes there.
inline constexpr StoredKey<Present> kDeclaringWriteKey{"skep.declaring."};
// By "TABLE.WRITE_ID" for each such write that was aborted, and by "TABLE.WRITE_ID/PARTITION".
inline constexpr StoredKey<Present> kDeclaredPartitionKey{"skep.declared."};
// Only read. By "TABLE.TIME": the first write id that release 0.5.0 issued for a table with
// unchecked directories after that time in milliseconds, which is from the storage's clock.
inline constexpr StoredKey<int64_t> kEarlyWriteIdKey{"skep.early."};

// A number that cannot be read counts as 0.
std::string EncodeStored(Present value);
void DecodeStored(std::string_view text, Present& value);
std::string EncodeStored(int64_t value);
void DecodeStored(std::string_view text, int64_t& value);
std::string EncodeStored(Timestamp value);
void DecodeStored(std::string_view text, Timestamp& value);
std::string EncodeStored(const MarkerValue& value);
void DecodeStored(std::string_view text, MarkerValue& value);
std::string EncodeStored(const NotedBetween& value);
void DecodeStored(std::string_view text, NotedBetween& value);
std::string EncodeStored(const LeftTrash& value);
void DecodeStored(std::string_view text, LeftTrash& value);

}  // namespace skep::state
