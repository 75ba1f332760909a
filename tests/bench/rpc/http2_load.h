#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/bench/rpc/load.h"

namespace skep::bench {

// LoadGenerator's closed loop, written directly on HTTP/2. gRPC's client needs more CPU per call
// than the server does, so one thread of it cannot saturate the server; this one can.
class Http2Load {
 public:
  // `endpoint` is "unix:PATH". The server sees each connection as a separate client.
  Http2Load(const std::string& endpoint, int connections);
  ~Http2Load();

  LoadResult Run(const Workload& workload, int64_t calls, int in_flight);

 private:
  class Connection;
  std::vector<std::unique_ptr<Connection>> connections_;
};

}  // namespace skep::bench
