#include "storage/meta/postgres/idle_store.h"

#include <fmt/format.h>

#include "storage/base/clock.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr char kClaimIdleLease[] = R"sql(
UPDATE skep_lease SET token = 0, changes = changes + 1, released = true, successor = '',
  suspended_tables = NULL
WHERE token = $1 AND changes = $2 RETURNING 1
)sql";

// The clock makes the generation grow even if the database was created anew.
constexpr char kReplaceHead[] = R"sql(
UPDATE skep_head SET store_id = $1, token = 0, seq = $2, chain = 0, record_schema = $3,
  generation = greatest(generation + 1, (extract(epoch FROM now()) * 1000)::bigint),
  log_start = $2, checkpoint_id = $4, checkpoint_parts = $5, checkpoint_seq = $2,
  checkpoint_chain = 0, halted = '', halted_seq = -1, moved_to = ''
RETURNING generation
)sql";

absl::Status DaemonIsActive(const std::string& name) {
  return MakeError(ErrorReason::kStoreBusy,
                   name + " is serving the store; stop the standbys, and then the active daemon");
}

}  // namespace

absl::StatusOr<std::unique_ptr<IdleStore>> IdleStore::Open(const Options& options) {
  std::unique_ptr<IdleStore> store(new IdleStore(options));
  SKEP_RETURN_IF_ERROR(Annotate(store->connection_.CheckHasOwnSession(), "store.url"));
  SystemClock clock;
  LeaseWatch watch(clock);
  while (true) {
    const absl::StatusOr<Head> head = ReadHead(store->connection_);
    if (absl::IsNotFound(head.status())) return store;
    SKEP_RETURN_IF_ERROR(Annotate(head.status(), "store.url"));
    store->head_ = *head;
    watch.See(head->lease);
    if (head->lease.released || watch.HasRunOut()) return store;
    if (watch.saw_renewal()) return DaemonIsActive(head->lease.holder);
    clock.SleepFor(std::chrono::milliseconds(100));
  }
}

absl::StatusOr<StateCopy> IdleStore::Load() {
  if (!head_) return absl::NotFoundError("the database of store.url holds no store");
  CachedState cached_state;
  SKEP_RETURN_IF_ERROR(cached_state.CatchUp(connection_).status());
  return cached_state.Copy();
}

absl::Status IdleStore::Lock() {
  if (!head_) SKEP_RETURN_IF_ERROR(Annotate(CreateTables(connection_), "store.url"));
  const LeaseRow lease = head_.value_or(Head()).lease;
  SKEP_RETURN_IF_ERROR(connection_.RunScript("BEGIN"));
  SKEP_ASSIGN_OR_RETURN(const Rows claimed,
                        connection_.Run(kClaimIdleLease, {lease.token, lease.changes}));
  if (claimed.empty()) return DaemonIsActive("a daemon");
  // Waits for an append that a killed daemon left running.
  SKEP_ASSIGN_OR_RETURN(const Rows head,
                        connection_.Run("UPDATE skep_head SET token = 0 RETURNING seq"));
  const bool unchanged = !head.empty() && head.Integer(0, 0) == head_.value_or(Head()).position.seq;
  return unchanged ? absl::OkStatus() : DaemonIsActive("a daemon");
}

absl::StatusOr<Position> IdleStore::Replace(const StateCopy& copy, const std::string& report) {
  Position position{.store_id = static_cast<int64_t>(copy.store_id),
                    .seq = copy.state.counters.seq.value()};
  SKEP_ASSIGN_OR_RETURN(const Checkpoint checkpoint, Checkpoint::Of(copy.state, position));
  SKEP_RETURN_IF_ERROR(Lock());
  SKEP_RETURN_IF_ERROR(connection_.RunScript(
      "DELETE FROM skep_log; DELETE FROM skep_checkpoint; DELETE FROM skep_restore_report"));
  SKEP_ASSIGN_OR_RETURN(const int64_t id, checkpoint.Insert(connection_));
  const int64_t parts = std::ssize(checkpoint.parts);
  SKEP_ASSIGN_OR_RETURN(
      const Rows head,
      connection_.Run(kReplaceHead,
                      {position.store_id, position.seq, CurrentRecordSchema(), id, parts}));
  position.generation = head.Integer(0, 0);
  SKEP_RETURN_IF_ERROR(
      connection_.Run("INSERT INTO skep_restore_report SELECT $1 WHERE $1 <> ''", {report})
          .status());
  SKEP_RETURN_IF_ERROR(connection_.RunScript("COMMIT"));
  return position;
}

absl::Status IdleStore::MarkMoved(const std::string& destination) {
  const std::string message =
      fmt::format("the store was moved from PostgreSQL to {}; start skepd there without store.url",
                  destination);
  SKEP_RETURN_IF_ERROR(Lock());
  SKEP_RETURN_IF_ERROR(
      connection_.Run("UPDATE skep_head SET halted = $1, moved_to = $2", {message, destination})
          .status());
  return connection_.RunScript("COMMIT");
}

}  // namespace skep::meta::postgres
