#pragma once

// The keys of what Skep itself attaches to tables and partitions. A name follows those that end in
// a dot. docs/internals/store.md gives the values, whose formats must not change.

namespace skep {

inline constexpr char kFirstSeenAttachment[] = "skep.first_seen.";  // when a partition was found
inline constexpr char kAnnouncedAttachment[] = "skep.announced.";   // the notification log has it
inline constexpr char kTrashAttachment[] = "skep.trash";            // a dropped table goes there
inline constexpr char kMoveAttachment[] = "skep.move.";            // where a move has begun to copy
inline constexpr char kRejectTableAttachment[] = "skep.rejects.";  // a stream's reject table
inline constexpr char kReplicaAttachment[] = "skep.replica.";      // where a replica is
inline constexpr char kIcebergAttachment[] = "skep.iceberg.";      // where an Iceberg copy is
inline constexpr char kPromotionAttachment[] = "skep.promotion";   // a Promotion
inline constexpr char kAsideAttachment[] = "skep.aside";           // what a failback has put aside
inline constexpr char kLoadedAttachment[] = "skep.loaded.";        // a file of LOAD DATA

}  // namespace skep
