#include <algorithm>
#include <string>

#include "client/session/session_impl.h"
#include "client/session/stream/grpc_session.h"
#include "client/session/transport/grpc_transport.h"
#include "storage/base/endpoint.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/thread_executor.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

// The one composition of threads and channels. Goes down in this order: no new work, then the calls
// under way, then what they used.
struct ProductionPorts {
  explicit ProductionPorts(const std::shared_ptr<wire::Connection>& connection)
      : executor("skep-client", 1, clock),
        heartbeat_executor("skep-beat", 1, clock),
        calls(std::make_unique<GrpcTransport>(connection, clock, 0)),
        heartbeats(std::make_unique<GrpcTransport>(connection, clock, 1)),
        connector(connection) {}
  ~ProductionPorts() {
    executor.Stop();
    heartbeat_executor.Stop();
    calls.reset();
    heartbeats.reset();
  }

  SystemClock clock;
  SystemRandom random;
  ThreadBlocker blocker;
  ThreadExecutor executor;
  ThreadExecutor heartbeat_executor;
  std::unique_ptr<GrpcTransport> calls;
  std::unique_ptr<GrpcTransport> heartbeats;
  GrpcSessionConnector connector;
};

absl::Status CheckEndpoint(const std::string& endpoint) {
  std::string shape = "give unix:/path/to/skepd.sock or HOST:PORT, or several with commas";
  if (endpoint.find(':') == std::string::npos)
    shape += "; skepctl also takes ./DIRECTORY, and so does skep.open_warehouse";
  if (endpoint.starts_with("thrift://")) {
    shape = "thrift:// is for engines and --metastore; " + shape;
  } else if (endpoint.rfind("unix:", 0) == 0) {
    if (endpoint.size() > 5 && endpoint[5] == '/' && endpoint.size() < 5 + 108)
      return absl::OkStatus();
  } else if (size_t colon = endpoint.rfind(':');
             colon != std::string::npos && colon > 0 &&
             endpoint.find_first_of("; ") == std::string::npos &&
             !endpoint.starts_with("http://") && !endpoint.starts_with("https://")) {
    std::optional<int64_t> port = ParseInt64(endpoint.substr(colon + 1));
    if (port.has_value() && *port > 0 && *port < 65536) return absl::OkStatus();
  }
  return MakeError(ErrorReason::kInvalidRequest,
                   "endpoint '" + Printable(endpoint) + "' is not an endpoint: " + shape,
                   {{"field", "endpoint"}, {"endpoint", endpoint}});
}

}  // namespace

absl::StatusOr<SessionPorts> MakeProductionPorts(const std::string& endpoint,
                                                 const Credentials& credentials) {
  for (const std::string& one : SplitEndpoints(endpoint)) {
    if (one.empty() && one != endpoint) {
      return MakeError(
          ErrorReason::kInvalidRequest,
          "the list of endpoints '" + Printable(endpoint) + "' has a stray comma; remove it",
          {{"field", "endpoint"}, {"endpoint", endpoint}});
    }
    SKEP_RETURN_IF_ERROR(CheckEndpoint(one));
  }
  SKEP_ASSIGN_OR_RETURN(const auto connection, OpenConnection(endpoint, credentials, 2));
  auto owned = std::make_shared<ProductionPorts>(connection);
  return SessionPorts{*owned->calls,
                      *owned->heartbeats,
                      owned->executor,
                      owned->heartbeat_executor,
                      owned->clock,
                      owned->random,
                      owned->blocker,
                      owned,
                      &owned->connector};
}

}  // namespace skep::client
