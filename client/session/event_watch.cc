#include "client/session/event_watch.h"

#include <grpcpp/grpcpp.h>

#include "client/session/transport/grpc_transport.h"
#include "proto/wire/connection.h"
#include "proto/wire/status_wire.h"
#include "storage/base/status_macros.h"

#include "proto/skep/v1/event_service.grpc.pb.h"

namespace skep::client {

absl::Status WatchEvents(const std::string& endpoint,
                         const Credentials& credentials,
                         const v1::WatchEventsRequest& request,
                         const EventHandler& handle) {
  SKEP_ASSIGN_OR_RETURN(const auto connection, wire::Connection::Open(endpoint, credentials, {}));
  grpc::ClientContext context;
  wire::Connection::Call call(*connection, context);
  const auto stub = v1::EventService::NewStub(call.channel());
  const auto reader = stub->WatchEvents(&context, request);
  v1::WatchEventsResponse response;
  while (reader->Read(&response)) {
    if (handle(response)) continue;
    context.TryCancel();
    reader->Finish();  // CANCELLED, by us
    return absl::OkStatus();
  }
  return wire::FromGrpc(call.Finish(reader->Finish()));
}

}  // namespace skep::client
