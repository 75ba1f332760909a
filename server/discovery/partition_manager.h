#pragma once

#include <chrono>
#include <stop_token>
#include <thread>
#include <vector>

#include "server/thrift/thrift_server.h"

namespace skep::thrift {

class Caller;

// Adds and drops the partitions of the tables that have discover.partitions=true, as Hive's
// metastore does. It makes the same calls as a client, on a thread of its own.
class PartitionManager {
 public:
  // The references must outlive this, and the loop must run until it is destroyed.
  PartitionManager(Backend& backend,
                   const Environment& environment,
                   SharedState& shared,
                   std::chrono::milliseconds interval);

 private:
  void Pass(const std::stop_token& stop);
  Caller CallerFor(const std::string& database);
  std::vector<TableName> ListManagedTables();

  Backend& backend_;
  const Environment& environment_;
  SharedState& shared_;
  std::jthread thread_;  // last, because it uses the others
};

}  // namespace skep::thrift
