// WorkerService: serves a WorkerQueue to other processes. remote_queue.cc is its client.

#include <string>
#include <utility>

#include "proto/wire/base_wire.h"
#include "proto/wire/compaction_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "proto/wire/table_wire.h"
#include "server/rpc/services.h"
#include "server/rpc/ticket.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/model/quote.h"

#include "proto/skep/v1/worker_service.pb.h"

namespace skep::rpc {
namespace {

using state::WorkerQueue;

v1::ClaimCompactionResponse ClaimResponse(const std::optional<state::ClaimedCompaction>& claimed) {
  v1::ClaimCompactionResponse response;
  if (!claimed) return response;
  wire::ToProto(claimed->row, response.mutable_compaction());
  response.set_claim(claimed->row.claim);
  wire::ToProto(claimed->table, response.mutable_table());
  wire::ToProto(claimed->write_ids, response.mutable_write_ids());
  wire::ToProto(*claimed->txns.ids, response.mutable_txns());
  response.set_hive3_names(claimed->naming != OutputNaming::kHive4);
  response.set_trino_readers(claimed->naming == OutputNaming::kTrino);
  if (claimed->files) wire::ToProto(*claimed->files, response.mutable_files());
  response.set_budget(claimed->budget);
  response.set_write_id(claimed->write_id.value());
  response.set_needs_placeholder(claimed->needs_placeholder);
  return response;
}

v1::HeartbeatCompactionResponse PauseResponse(std::chrono::milliseconds pause) {
  v1::HeartbeatCompactionResponse response;
  wire::ToProto(pause, response.mutable_pause());
  return response;
}

absl::StatusOr<CompactionBytes> CheckedBytes(const v1::CompactionBytes& bytes) {
  if (bytes.total() < 0 || bytes.copied() < 0 || bytes.rewritten() < 0) {
    return wire::BadField("bytes", "must not be negative");
  }
  return wire::FromProto(bytes);
}

class WorkerHandlers {
 public:
  WorkerHandlers(WorkerQueue& queue, loop::LoopPort& port) : queue_(queue), port_(port) {}

  absl::Status operator()(const v1::ClaimCompactionRequest& request, Context& context, auto*) {
    if (request.worker().empty()) return wire::BadField("worker", "is empty; give a unique name");
    SKEP_RETURN_IF_ERROR(wire::CheckText("worker", request.worker(), wire::kMaxHostBytes));
    SKEP_RETURN_IF_ERROR(wire::CheckText("pool", request.pool(), wire::kMaxHostBytes));
    queue_.Claim({request.worker(), request.pool()}, context.DeferResult(port_, ClaimResponse));
    return absl::OkStatus();
  }

  absl::Status operator()(const v1::HeartbeatCompactionRequest& request, Context& context, auto*) {
    SKEP_ASSIGN_OR_RETURN(const CompactionBytes bytes, CheckedBytes(request.bytes()));
    if (request.spent() < 0) return wire::BadField("spent", "must not be negative");
    if (request.spent() > 0) {
      queue_.Spend(CompactionId(request.compaction_id()),
                   request.spent(),
                   context.DeferResult(port_, PauseResponse));
      return absl::OkStatus();
    }
    v1::HeartbeatCompactionResponse response;
    response.set_locked(request.lock());
    queue_.Heartbeat({CompactionId(request.compaction_id()),
                      request.claim(),
                      bytes,
                      request.lock(),
                      request.queue()},
                     Acknowledge(context, response));
    return absl::OkStatus();
  }

  absl::Status operator()(const v1::PublishCompactionRequest& request, Context& context, auto*) {
    SKEP_RETURN_IF_ERROR(wire::CheckOptionalId("highest_write_id", request.highest_write_id()));
    SKEP_ASSIGN_OR_RETURN(const CompactionBytes bytes, CheckedBytes(request.bytes()));
    std::optional<FileSizes> files;
    if (request.files_listed()) {
      SKEP_ASSIGN_OR_RETURN(files, wire::FromProto(request.files(), "files"));
    }
    queue_.Publish({.id = CompactionId(request.compaction_id()),
                    .claim = request.claim(),
                    .highest_write_id = WriteId(request.highest_write_id()),
                    .bytes = bytes,
                    .nothing_to_do = request.nothing_to_do(),
                    .promoted = request.promoted(),
                    .files = std::move(files),
                    .checksums = wire::ChecksumsFromProto(request.files())},
                   Acknowledge<v1::PublishCompactionResponse>(context));
    return absl::OkStatus();
  }

  absl::Status operator()(const v1::FailCompactionRequest& request, Context& context, auto*) {
    constexpr size_t kMaxMessageBytes = 8192;
    SKEP_ASSIGN_OR_RETURN(const CompactionState state, wire::FromProto(request.state(), "state"));
    queue_.Fail({.id = CompactionId(request.compaction_id()),
                 .claim = request.claim(),
                 .state = state,
                 .message = Quoted(request.message(), kMaxMessageBytes),
                 .nothing_to_do = request.nothing_to_do(),
                 .damaged = request.damaged(),
                 .damaged_file = request.damaged_file(),
                 .needs_write_id = request.needs_write_id(),
                 .reason = ParseReasonName(request.error_reason()).value_or(ErrorReason())},
                Acknowledge<v1::FailCompactionResponse>(context));
    return absl::OkStatus();
  }

 private:
  template <class Response>
  WorkerQueue::Done Acknowledge(Context& context, const Response& response = {}) {
    return [ticket = context.Defer(port_), response](const absl::Status& status) mutable {
      if (!status.ok()) return ticket.Refuse(status);
      ticket.Reply(response);
    };
  }

  WorkerQueue& queue_;
  loop::LoopPort& port_;
};

}  // namespace

loop::Service MakeWorkerService(WorkerQueue& queue, loop::LoopPort& port) {
  const WorkerHandlers handlers(queue, port);
  const MethodOptions reserved{.call_class = loop::CallClass::kReserved};
  loop::Service service{"skep.v1.WorkerService", {}};
  AddMethod<v1::ClaimCompactionRequest, v1::ClaimCompactionResponse>(
      service, "ClaimCompaction", handlers, {.makes = true});
  AddMethod<v1::HeartbeatCompactionRequest, v1::HeartbeatCompactionResponse>(
      service, "HeartbeatCompaction", handlers, reserved);
  AddMethod<v1::PublishCompactionRequest, v1::PublishCompactionResponse>(
      service, "PublishCompaction", handlers, reserved);
  AddMethod<v1::FailCompactionRequest, v1::FailCompactionResponse>(
      service, "FailCompaction", handlers, reserved);
  return service;
}

}  // namespace skep::rpc
