#pragma once

// Asking for compactions and waiting for them, for skepctl, SQL and Python.

#include <chrono>
#include <functional>
#include <span>
#include <vector>

#include "client/session/session_impl.h"
#include "skep/compaction.h"

namespace skep::client {

// Errors: kInvalidRequest for text that is not UTF-8.
absl::StatusOr<v1::EnqueueCompactionRequest> RequestToCompact(const CompactionRequest& request);

// A partition has one compaction at a time, so a request may have to wait for another's to end.
// The session must outlive it. Value type.
class PendingCompaction {
 public:
  // Which unfinished compaction a request takes for its own.
  enum class Joins {
    kUnstarted,   // one of its type that will still see every write so far
    kSufficient,  // any that does at least as much
  };

  static absl::StatusOr<PendingCompaction> Enqueue(Session& session,
                                                   const CompactionRequest& request,
                                                   Joins joins);
  // Asks for `request` in each of the partitions, without waiting for one answer before the next.
  // After an error too, `queued` has those that were answered.
  static absl::Status EnqueueAll(Session& session,
                                 CompactionRequest request,
                                 std::span<const std::string> partitions,
                                 Joins joins,
                                 std::vector<PendingCompaction>* queued);
  absl::Status Refresh();
  // If its table is dropped, it then ends with nothing to do, where Refresh would fail.
  void TolerateDrop() { tolerates_drop_ = true; }
  // Refreshes those that are not decided, and with `cleaning` those that wait for the cleaner.
  static absl::Status RefreshAll(std::span<PendingCompaction> all, bool cleaning);
  // The same, but of many it asks only about the newest, as long as that one stays as it is.
  static absl::Status Poll(std::span<PendingCompaction> all, bool cleaning);
  // Replaces another's compaction, once that is decided.
  absl::Status EnqueueAgain();

  TableName table() const { return {request_.table().database(), request_.table().table()}; }
  v1::CompactionType type() const { return request_.type(); }
  const std::string& partition() const { return request_.partition(); }
  const v1::EnqueueCompactionResponse& reply() const { return reply_; }
  // As last seen. A new compaction has only its id and state until the first Refresh.
  const v1::Compaction& last() const { return last_; }
  bool is_own() const { return is_own_; }
  // The result is visible, or never will be.
  bool decided() const;
  // The result is visible, or there was nothing to do.
  bool succeeded() const;
  // The result is visible, and the cleaner has neither finished nor failed.
  bool awaits_cleaner() const;

 private:
  PendingCompaction(SessionImpl& session, v1::EnqueueCompactionRequest request, Joins joins)
      : session_(&session), request_(std::move(request)), joins_(joins) {}
  absl::Status TakeReply(v1::EnqueueCompactionResponse reply);

  SessionImpl* session_;
  v1::EnqueueCompactionRequest request_;
  Joins joins_;
  v1::EnqueueCompactionResponse reply_;
  v1::Compaction last_;
  bool is_own_ = false;
  bool tolerates_drop_ = false;
};

// How long to pause before the next Refresh.
std::chrono::milliseconds CompactionPause(std::chrono::milliseconds waited);

// Returns when each has a compaction of its own that is decided. `keep_waiting` is called before
// each pause, and its error ends the wait.
absl::Status AwaitCompactions(
    Session& session,
    std::span<PendingCompaction> compactions,
    const std::function<absl::Status(const PendingCompaction&)>& keep_waiting);

}  // namespace skep::client
