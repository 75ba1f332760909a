#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// CommitReplicas, NoteReplication and NoteReplicaRound of TableService.
void AddReplicaMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
