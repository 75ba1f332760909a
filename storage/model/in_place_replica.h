#pragma once

// A replica in place shows a table of a live Hive metastore, and has Hive's own directory as its
// location. Hive writes, compacts and cleans it. Skep changes nothing there, and its record has
// only the files that Hive's snapshot of the last round selected.

#include <cstdint>

#include "storage/model/replica_source.h"

namespace skep {

// Makes a replica one in place. Its value is the metastore's address, for people.
inline constexpr char kFollowedMetastoreProperty[] = "_meta.skep.replica.metastore";
// The source's store in a ReplicaSource, since a metastore has no id.
inline constexpr uint64_t kFollowedStore = 1;

// In the error of a commit of replicas: the name of the one that is refused.
inline constexpr char kRefusedReplicaKey[] = "replica";

inline bool IsInPlaceReplica(const Properties& properties) {
  return properties.contains(kFollowedMetastoreProperty) && properties.contains(kReplicaProperty);
}

// Whether Skep checks, cleans and purges the table's directory.
inline bool ManagesDirectory(const TableRow& table) {
  return IsTransactional(table.kind) && !IsInPlaceReplica(table.properties);
}

}  // namespace skep
