#include "client/session/pending_compaction.h"

#include <algorithm>

#include "client/session/check_text.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"

namespace skep::client {
namespace {

bool DoesAsMuch(const v1::Compaction& other, const v1::EnqueueCompactionRequest& request) {
  if (!request.properties().empty()) return false;
  if (request.type() == v1::COMPACTION_TYPE_REBALANCE)
    return other.type() == request.type() && other.bucket_count() == request.bucket_count();
  return other.type() == request.type() || other.type() != v1::COMPACTION_TYPE_MINOR;
}

}  // namespace

absl::StatusOr<v1::EnqueueCompactionRequest> RequestToCompact(const CompactionRequest& request) {
  SKEP_RETURN_IF_ERROR(CheckText("the partition", request.partition));
  SKEP_RETURN_IF_ERROR(CheckText("the pool", request.pool));
  v1::EnqueueCompactionRequest to;
  wire::ToProto(request.table, to.mutable_table());
  to.set_partition(request.partition);
  to.set_type(request.kind == CompactionKind::kMajor   ? v1::COMPACTION_TYPE_MAJOR
              : request.kind == CompactionKind::kMinor ? v1::COMPACTION_TYPE_MINOR
                                                       : v1::COMPACTION_TYPE_REBALANCE);
  to.set_pool(request.pool);
  to.set_bucket_count(request.buckets);
  SKEP_RETURN_IF_ERROR(AddProperties(request.properties, to.mutable_properties()));
  return to;
}

absl::StatusOr<PendingCompaction> PendingCompaction::Enqueue(Session& session,
                                                             const CompactionRequest& request,
                                                             Joins joins) {
  SKEP_ASSIGN_OR_RETURN(v1::EnqueueCompactionRequest message, RequestToCompact(request));
  message.set_initiator(session.impl().options().host);
  PendingCompaction pending(session.impl(), std::move(message), joins);
  SKEP_RETURN_IF_ERROR(pending.EnqueueAgain());
  return pending;
}

absl::Status PendingCompaction::EnqueueAgain() {
  SKEP_ASSIGN_OR_RETURN(reply_, session_->Call(request_));
  last_.Clear();
  last_.set_compaction_id(reply_.compaction_id());
  last_.set_state(reply_.state());
  if (!reply_.accepted()) SKEP_RETURN_IF_ERROR(Refresh());
  const bool is_unstarted =
      reply_.state() == v1::COMPACTION_STATE_INITIATED && last_.type() == request_.type();
  // The server names a finished one only if that has done all that is asked for.
  is_own_ = reply_.accepted() || reply_.state() == v1::COMPACTION_STATE_READY_FOR_CLEANING ||
            (DoesAsMuch(last_, request_) && (is_unstarted || joins_ == Joins::kSufficient));
  return absl::OkStatus();
}

absl::Status PendingCompaction::Refresh() {
  v1::GetCompactionRequest request;
  request.set_compaction_id(reply_.compaction_id());
  SKEP_ASSIGN_OR_RETURN(const auto answer, session_->Call(std::move(request)));
  last_ = answer.compaction();
  return absl::OkStatus();
}

bool PendingCompaction::decided() const {
  return last_.state() != v1::COMPACTION_STATE_INITIATED &&
         last_.state() != v1::COMPACTION_STATE_WORKING;
}

// A table with NO_CLEANUP ends as refused after its result was published.
bool PendingCompaction::succeeded() const {
  return last_.state() == v1::COMPACTION_STATE_READY_FOR_CLEANING ||
         last_.state() == v1::COMPACTION_STATE_SUCCEEDED ||
         (last_.state() == v1::COMPACTION_STATE_REFUSED &&
          (last_.nothing_to_do() || last_.published_seq() > 0));
}

std::chrono::milliseconds CompactionPause(std::chrono::milliseconds waited) {
  return std::clamp(waited / 20, std::chrono::milliseconds(5), std::chrono::milliseconds(200));
}

absl::Status AwaitCompactions(
    Session& session,
    std::span<PendingCompaction> compactions,
    const std::function<absl::Status(const PendingCompaction&)>& keep_waiting) {
  SessionImpl& impl = session.impl();
  const MonoTime start = impl.clock().MonoNow();
  const auto await = [&](PendingCompaction& one) -> absl::Status {
    while (!one.decided()) {
      SKEP_RETURN_IF_ERROR(keep_waiting(one));
      impl.Sleep(CompactionPause(
          std::chrono::ceil<std::chrono::milliseconds>(impl.clock().MonoNow() - start)));
      SKEP_RETURN_IF_ERROR(one.Refresh());
    }
    return absl::OkStatus();
  };
  // All are queued first, so that workers can take them together.
  for (PendingCompaction& one : compactions) {
    while (!one.is_own()) {
      SKEP_RETURN_IF_ERROR(await(one));
      SKEP_RETURN_IF_ERROR(one.EnqueueAgain());
    }
  }
  for (PendingCompaction& one : compactions) {
    SKEP_RETURN_IF_ERROR(one.Refresh());
    SKEP_RETURN_IF_ERROR(await(one));
  }
  return absl::OkStatus();
}

}  // namespace skep::client
