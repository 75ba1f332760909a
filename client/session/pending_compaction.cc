#include "client/session/pending_compaction.h"

#include <algorithm>
#include <map>

#include "client/session/check_text.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

// Up to this many compactions are asked for, and about, one by one.
constexpr size_t kFewCompactions = 16;
// Half of the default of server.max_in_flight_per_client.
constexpr size_t kRequestsInFlight = 32;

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
  std::vector<PendingCompaction> queued;
  SKEP_RETURN_IF_ERROR(EnqueueAll(session, request, {&request.partition, 1}, joins, &queued));
  return std::move(queued.front());
}

absl::Status PendingCompaction::EnqueueAll(Session& session,
                                           CompactionRequest request,
                                           std::span<const std::string> partitions,
                                           Joins joins,
                                           std::vector<PendingCompaction>* queued) {
  SessionImpl& impl = session.impl();
  const size_t window = partitions.size() > kFewCompactions ? kRequestsInFlight : 1;
  absl::Status status;
  for (size_t next = 0; next < partitions.size() && status.ok();) {
    using Reply = absl::StatusOr<v1::EnqueueCompactionResponse>;
    std::vector<std::pair<PendingCompaction, std::function<Reply()>>> calls;
    for (; next < partitions.size() && calls.size() < window; ++next) {
      request.partition = partitions[next];
      auto message = RequestToCompact(request);
      if (status = message.status(); !status.ok()) break;
      message->set_initiator(impl.options().host);
      calls.emplace_back(PendingCompaction(impl, *message, joins),
                         impl.caller().Begin(*message, impl.CallDeadline()));
    }
    std::vector<Reply> replies = Transformed(calls, [](auto& call) { return call.second(); });
    for (size_t i = 0; i < calls.size(); ++i) {
      PendingCompaction& pending = calls[i].first;
      Reply& reply = replies[i];
      if (ReasonOf(reply.status()) == ErrorReason::kOverloaded) reply = impl.Call(pending.request_);
      const absl::Status taken = reply.ok() ? pending.TakeReply(*std::move(reply)) : reply.status();
      if (taken.ok()) queued->push_back(std::move(pending));
      status.Update(taken);
    }
  }
  return status;
}

absl::Status PendingCompaction::EnqueueAgain() {
  SKEP_ASSIGN_OR_RETURN(auto reply, session_->Call(request_));
  return TakeReply(std::move(reply));
}

absl::Status PendingCompaction::TakeReply(v1::EnqueueCompactionResponse reply) {
  reply_ = std::move(reply);
  last_.Clear();
  last_.set_compaction_id(reply_.compaction_id());
  last_.set_state(reply_.state());
  if (!reply_.accepted() || decided()) SKEP_RETURN_IF_ERROR(Refresh());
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
  const auto answer = session_->Call(std::move(request));
  if (tolerates_drop_ && ReasonOf(answer.status()) == ErrorReason::kNoSuchCompaction) {
    last_.set_state(v1::COMPACTION_STATE_REFUSED);
    last_.set_nothing_to_do(true);
    is_own_ = true;
    return absl::OkStatus();
  }
  SKEP_RETURN_IF_ERROR(answer.status());
  last_ = answer->compaction();
  return absl::OkStatus();
}

absl::Status PendingCompaction::RefreshAll(std::span<PendingCompaction> all, bool cleaning) {
  std::map<TableName, std::multimap<int64_t, PendingCompaction*>> by_table;
  for (PendingCompaction& one : all) {
    const bool is_ready = one.last_.state() == v1::COMPACTION_STATE_READY_FOR_CLEANING;
    if (!one.decided() || (cleaning && is_ready))
      by_table[one.table()].emplace(one.reply_.compaction_id(), &one);
  }
  for (auto& [table, stale] : by_table) {
    if (stale.size() > kFewCompactions) {
      v1::ListCompactionsRequest request;
      wire::ToProto(table, request.mutable_table());
      // The list begins with the table's history, which may be much longer than it is worth.
      SKEP_ASSIGN_OR_RETURN(auto listed, all[0].session_->List(request, 16 * std::ssize(stale)));
      for (v1::Compaction& compaction : *listed.mutable_compactions()) {
        if (const auto found = stale.extract(compaction.compaction_id()))
          found.mapped()->last_ = std::move(compaction);
      }
    }
    for (const auto& [id, one] : stale) SKEP_RETURN_IF_ERROR(one->Refresh());
  }
  return absl::OkStatus();
}

absl::Status PendingCompaction::Poll(std::span<PendingCompaction> all, bool cleaning) {
  if (all.size() <= kFewCompactions) return RefreshAll(all, cleaning);
  auto newest = std::ranges::find(all.rbegin(), all.rend(), false, &PendingCompaction::decided);
  if (newest == all.rend() && cleaning)
    newest = std::ranges::find_if(all.rbegin(), all.rend(), &PendingCompaction::awaits_cleaner);
  if (newest == all.rend()) return absl::OkStatus();
  const bool was_decided = newest->decided();
  SKEP_RETURN_IF_ERROR(newest->Refresh());
  const bool is_unchanged = was_decided ? newest->awaits_cleaner() : !newest->decided();
  return is_unchanged ? absl::OkStatus() : RefreshAll(all, cleaning);
}

bool PendingCompaction::awaits_cleaner() const {
  return last_.state() == v1::COMPACTION_STATE_READY_FOR_CLEANING && last_.error_message().empty();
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
  while (true) {
    SKEP_RETURN_IF_ERROR(PendingCompaction::Poll(compactions, /*cleaning=*/false));
    const PendingCompaction* awaited = nullptr;  // another's if there is one, or else the newest
    for (PendingCompaction& one : compactions) {
      while (one.decided() && !one.is_own()) SKEP_RETURN_IF_ERROR(one.EnqueueAgain());
      if (!one.decided() && (awaited == nullptr || awaited->is_own())) awaited = &one;
    }
    if (awaited == nullptr) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(keep_waiting(*awaited));
    impl.Sleep(CompactionPause(
        std::chrono::ceil<std::chrono::milliseconds>(impl.clock().MonoNow() - start)));
  }
}

}  // namespace skep::client
