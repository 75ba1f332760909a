#include "server/rpc/workers/remote_queue.h"

#include <chrono>
#include <utility>

#include "proto/wire/base_wire.h"
#include "proto/wire/compaction_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/release.h"
#include "proto/wire/root_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "proto/wire/status_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"
#include "proto/skep/v1/worker_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status CallServer(wire::Connection& connection,
                        const std::string& method,
                        const google::protobuf::Message& request,
                        google::protobuf::Message* response) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  wire::Connection::Call call(connection, context);
  absl::Status result = wire::FromGrpc(call.Finish(wire::CallAndWait(
      call.channel(), context, wire::CheckedPath("/skep.v1." + method), request, response)));
  if (absl::IsUnavailable(result) && MessageOf(result).ends_with("Socket closed"))
    return Annotate(result, "if the server uses TLS, check SKEP_TLS_CA and SKEP_TLS_CERT");
  return result;
}

state::WorkerQueue::ClaimResult ParseClaim(const v1::ClaimCompactionResponse& response) {
  if (!response.has_compaction()) return std::nullopt;
  state::ClaimedCompaction claimed;
  SKEP_ASSIGN_OR_RETURN(claimed.row, wire::FromProto(response.compaction()));
  claimed.row.claim = response.claim();
  SKEP_ASSIGN_OR_RETURN(claimed.table, wire::FromProto(response.table()));
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot write_ids, wire::FromProto(response.write_ids()));
  claimed.write_ids = write_ids.ForCompactor();
  SKEP_ASSIGN_OR_RETURN(ValidIds txns, wire::FromProto(response.txns()));
  claimed.txns = {write_ids.seq, std::move(txns), claimed.row.txn};
  claimed.naming = response.hive3_names() ? OutputNaming::kHive3 : OutputNaming::kHive4;
  if (response.trino_readers()) claimed.naming = OutputNaming::kTrino;
  claimed.budget = response.budget();
  claimed.write_id = WriteId(response.write_id());
  claimed.needs_placeholder = response.needs_placeholder();
  if (response.has_files()) {
    SKEP_ASSIGN_OR_RETURN(claimed.files, wire::FromProto(response.files()));
  }
  return std::optional(std::move(claimed));
}

}  // namespace

absl::StatusOr<std::unique_ptr<RemoteQueue>> RemoteQueue::Connect(const std::string& endpoints) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 2'000);
  SKEP_ASSIGN_OR_RETURN(auto connection, wire::Connection::Open(endpoints, {}, arguments));
  return std::unique_ptr<RemoteQueue>(new RemoteQueue(std::move(connection)));
}

void RemoteQueue::Claim(const state::ClaimCompaction& command, Claimed done) {
  v1::ClaimCompactionRequest request;
  request.set_worker(command.worker);
  request.set_pool(command.pool);
  v1::ClaimCompactionResponse response;
  const absl::Status status =
      CallServer(*connection_, "WorkerService/ClaimCompaction", request, &response);
  done(status.ok() ? ParseClaim(response) : ClaimResult(status));
}

void RemoteQueue::Heartbeat(const state::HeartbeatCompaction& command, Done done) {
  v1::HeartbeatCompactionRequest request;
  request.set_compaction_id(command.id.value());
  request.set_claim(command.claim);
  wire::ToProto(command.bytes, request.mutable_bytes());
  request.set_lock(command.lock);
  request.set_queue(command.queue);
  v1::HeartbeatCompactionResponse response;
  done(CallServer(*connection_, "WorkerService/HeartbeatCompaction", request, &response));
}

void RemoteQueue::Spend(CompactionId id, int64_t bytes, Pause done) {
  v1::HeartbeatCompactionRequest request;
  request.set_compaction_id(id.value());
  request.set_spent(bytes);
  v1::HeartbeatCompactionResponse response;
  const absl::Status status =
      CallServer(*connection_, "WorkerService/HeartbeatCompaction", request, &response);
  done(status.ok() ? wire::FromProto(response.pause(), "pause") : status);
}

void RemoteQueue::Publish(const state::PublishCompaction& command, Done done) {
  v1::PublishCompactionRequest request;
  request.set_compaction_id(command.id.value());
  request.set_claim(command.claim);
  request.set_highest_write_id(command.highest_write_id.value());
  wire::ToProto(command.bytes, request.mutable_bytes());
  request.set_nothing_to_do(command.nothing_to_do);
  request.set_promoted(command.promoted);
  request.set_files_listed(command.files.has_value());
  if (command.files) wire::ToProto(*command.files, command.checksums, request.mutable_files());
  v1::PublishCompactionResponse response;
  done(CallServer(*connection_, "WorkerService/PublishCompaction", request, &response));
}

void RemoteQueue::Fail(const state::FinishCompaction& command, Done done) {
  v1::FailCompactionRequest request;
  request.set_compaction_id(command.id.value());
  request.set_claim(command.claim);
  request.set_state(wire::ToProto(command.state));
  request.set_message(wire::WireText(command.message));
  request.set_nothing_to_do(command.nothing_to_do);
  request.set_damaged(command.damaged);
  request.set_damaged_file(command.damaged_file);
  request.set_needs_write_id(command.needs_write_id);
  request.set_error_reason(std::string(ReasonName(command.reason)));
  v1::FailCompactionResponse response;
  done(CallServer(*connection_, "WorkerService/FailCompaction", request, &response));
}

absl::StatusOr<std::vector<std::string>> RemoteQueue::WarehouseRoots() {
  v1::GetStatusResponse response;
  SKEP_RETURN_IF_ERROR(
      CallServer(*connection_, "AdminService/GetStatus", v1::GetStatusRequest(), &response));
  return std::vector<std::string>(response.warehouse_roots().begin(),
                                  response.warehouse_roots().end());
}

absl::StatusOr<std::vector<RootMarker>> RemoteQueue::RootMarkers() {
  v1::GetStatusResponse response;
  SKEP_RETURN_IF_ERROR(
      CallServer(*connection_, "AdminService/GetStatus", v1::GetStatusRequest(), &response));
  std::vector<RootMarker> markers;
  for (const auto& root : response.roots()) markers.push_back(wire::FromProto(root.marker()));
  return markers;
}

}  // namespace skep::rpc
