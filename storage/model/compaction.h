#pragma once

#include <cstdint>
#include <string_view>

namespace skep {

enum class CompactionType { kMajor = 0, kMinor = 1, kRebalance = 2 };

//  kInitiated ──claim──▶ kWorking ──publish──▶ kReadyForCleaning ──cleaned──▶ kSucceeded
//      │                    ├── failed ──▶ kFailed
//      │                    ├── nothing to do, table gone ──▶ kRefused
//      │                    └── claim expired ──▶ kInitiated
//      └── cancel ──▶ kCancelled
//  kNotInitiated is a record of the initiator's own: it would have, but too many attempts failed.
enum class CompactionState {
  kInitiated = 0,
  kWorking = 1,
  kReadyForCleaning = 2,
  kSucceeded = 3,
  kFailed = 4,
  kNotInitiated = 5,
  kRefused = 6,
  kCancelled = 7,
};

// How compaction outputs are named.
enum class OutputNaming {
  kHive4,  // base_0000003_v0000009: visible once transaction 9 commits
  kHive3,  // base_0000003 with _metadata_acid: visible once renamed into place
  // For readers that ignore the transaction after `_v`. Where directories can be renamed, workers
  // use kHive3 instead. On S3: as kHive4, but always a base. Several files appear under a lock.
  kTrino,
};

// Progress of a compaction, in bytes of input stripes. When it is done, copied + rewritten = total.
struct CompactionBytes {
  int64_t total = 0;
  int64_t copied = 0;     // moved without decoding
  int64_t rewritten = 0;  // decoded and merged
  friend bool operator==(const CompactionBytes&, const CompactionBytes&) = default;
};

bool IsTerminal(CompactionState state);
std::string_view CompactionTypeName(CompactionType type);     // "MAJOR", …
std::string_view CompactionStateName(CompactionState state);  // "READY_FOR_CLEANING", …

}  // namespace skep
