#pragma once

#include <memory>

#include "client/session/stream/session_connector.h"
#include "proto/wire/connection.h"

namespace skep::client {

// Session streams over a channel that others use too. Events run on gRPC's threads.
class GrpcSessionConnector final : public SessionConnector {
 public:
  explicit GrpcSessionConnector(std::shared_ptr<wire::Connection> connection)
      : connection_(std::move(connection)) {}
  std::unique_ptr<SessionConnection> Open(SessionEvents events) override;

 private:
  const std::shared_ptr<wire::Connection> connection_;
};

}  // namespace skep::client
