#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>

#include "storage/meta/failover.h"
#include "storage/meta/log/record.h"
#include "storage/meta/meta_store.h"
#include "storage/meta/postgres/member.h"

namespace skep::meta::postgres {

// Reads skep_lease.suspended_tables.
SuspendedTables ParseTableIds(std::string_view text);

// The store for one term. Three connections append, renew the lease and write checkpoints, so that
// none waits for another. Each of their statements takes effect only under the term's token.
class ActiveStore final : public MetaStore, private Term {
 public:
  ActiveStore(Member& member,
              int64_t token,
              const Position& position,
              std::unique_ptr<Lease> lease,
              Predecessor predecessor);
  ~ActiveStore() override;
  ActiveStore(const ActiveStore&) = delete;
  ActiveStore& operator=(const ActiveStore&) = delete;

  absl::StatusOr<StoredState> Load() override;
  // Retries for about one lease. After kOutcomeUnknown the lease has ended.
  absl::Status Append(const Effects& effects) override;
  bool HasRoom() override { return true; }
  Lag TablesLag() const override { return {}; }
  void Idle() override {}
  uint64_t id() const override { return static_cast<uint64_t>(store_id_); }
  Term* term() override { return this; }

 private:
  Lease& lease() override { return *lease_; }
  const Predecessor& predecessor() const override { return predecessor_; }
  void SetSuspendedTables(const SuspendedTables& tables) override ABSL_LOCKS_EXCLUDED(mutex_);
  void Resign(const std::string& successor) override;

  // Returns no row if another daemon has taken over.
  absl::StatusOr<Rows> RunAppend(std::string_view record, int64_t seq);
  absl::Status Insert(std::string_view record, int64_t seq);
  // Returns false if the database no longer knows this term as it was left.
  absl::StatusOr<bool> UpdateLease(bool release, const std::string& successor)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void KeepLease(const std::stop_token& stop);
  void Maintain(const std::stop_token& stop);
  absl::Status WriteCheckpoint(Connection& connection, const Checkpoint& checkpoint) const;

  Member& member_;
  const Options& options_ = member_.options();
  const int64_t token_;
  const int64_t store_id_;
  const std::unique_ptr<Lease> lease_;
  const Predecessor predecessor_;
  SystemClock clock_;

  Connection& appends_ = member_.connection();  // a new one might first wait for a dead host
  RecordWriter writer_;
  std::atomic<int64_t> seq_;
  int64_t chain_;
  std::string head_address_;  // the ctid of skep_head's row; empty if unknown

  Connection renewals_{options_.url, options_.lease / 2};
  absl::Mutex mutex_;
  std::optional<std::string> suspended_tables_ ABSL_GUARDED_BY(mutex_);
  std::jthread renewer_;
  std::jthread maintainer_;
};

}  // namespace skep::meta::postgres
