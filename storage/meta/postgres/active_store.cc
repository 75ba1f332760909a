#include "storage/meta/postgres/active_store.h"

#include <utility>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/thread_executor.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr int kRenewalsPerLease = 10;
constexpr std::chrono::milliseconds kRetryPause{50};
constexpr std::chrono::milliseconds kMaintenanceInterval{250};
constexpr std::string_view kDiskFull = "53100";

// Can be repeated. A repetition updates skep_head too, so that its commit waits for the replicas
// even if the first attempt was committed on the primary alone.
constexpr char kAppend[] = R"sql(
WITH head AS (
  UPDATE skep_head SET seq = $3, chain = $5 WHERE token = $1 AND seq IN ($2, $3) RETURNING ctid),
log AS (INSERT INTO skep_log SELECT $3, $4, $6, $7 FROM head ON CONFLICT DO NOTHING)
SELECT ctid::text FROM head
)sql";

// The same, with the address at which the last append left the row. That spares reading all the
// versions that PostgreSQL keeps for an old snapshot. Finds nothing if the row has moved since.
constexpr char kAppendAt[] = R"sql(
WITH head AS (
  UPDATE skep_head SET seq = $3, chain = $5
  WHERE ctid = $8::tid AND token = $1 AND seq IN ($2, $3) RETURNING ctid),
log AS (INSERT INTO skep_log SELECT $3, $4, $6, $7 FROM head ON CONFLICT DO NOTHING)
SELECT ctid::text FROM head
)sql";

// Also vouches that this server has all write batches up to $2.
constexpr char kUpdateLease[] = R"sql(
UPDATE skep_lease SET changes = changes + 1, released = $3 = 1, successor = $4, server = $5,
  suspended_tables = CASE WHEN $6 = 1 THEN $7 END,
  synchronous = current_setting('synchronous_standby_names') <> ''
WHERE token = $1 AND NOT released AND (SELECT token = $1 AND seq >= $2 FROM skep_head)
RETURNING 1
)sql";

// The log stays from the previous checkpoint on, for standbys that are a little behind.
constexpr char kSwitchCheckpoint[] = R"sql(
UPDATE skep_head SET log_start = checkpoint_seq, checkpoint_id = $2, checkpoint_parts = $3,
  checkpoint_seq = $4, checkpoint_chain = $5
WHERE token = $1 AND seq >= $4 AND checkpoint_seq < $4
  AND $3 = (SELECT count(*) FROM skep_checkpoint WHERE id = $2)
)sql";

constexpr char kTrim[] = R"sql(
WITH head AS (SELECT log_start, checkpoint_id FROM skep_head WHERE token = $1),
log AS (DELETE FROM skep_log WHERE seq <= (SELECT log_start FROM head))
DELETE FROM skep_checkpoint WHERE id <> (SELECT checkpoint_id FROM head)
)sql";

}  // namespace

SuspendedTables ParseTableIds(std::string_view text) {
  std::vector<TableId> tables;
  for (const std::string_view word : SplitText(text, ' ')) {
    if (const std::optional<int64_t> id = ParseInt64(word)) tables.emplace_back(*id);
  }
  return tables;
}

ActiveStore::ActiveStore(Member& member,
                         int64_t token,
                         const Position& position,
                         std::unique_ptr<Lease> lease,
                         Predecessor predecessor)
    : member_(member),
      token_(token),
      store_id_(position.store_id),
      lease_(std::move(lease)),
      predecessor_(std::move(predecessor)),
      seq_(position.seq),
      chain_(position.chain) {
  member_.SetActive(true);
  renewer_ = std::jthread([this](const std::stop_token& stop) { KeepLease(stop); });
  maintainer_ = std::jthread([this](const std::stop_token& stop) { Maintain(stop); });
}

ActiveStore::~ActiveStore() {
  ActiveStore::Resign("");
  maintainer_ = {};
  member_.SetActive(false);
}

absl::StatusOr<StoredState> ActiveStore::Load() {
  SKEP_ASSIGN_OR_RETURN(StateCopy copy, member_.cached_state().Copy());
  return std::move(copy.state);
}

absl::Status ActiveStore::Append(const Effects& effects) {
  if (effects.empty()) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(writer_.Encode(effects));
  const int64_t seq = writer_.header().seq.value();
  const std::string_view record = writer_.Seal(static_cast<uint64_t>(chain_), CommitSeq(seq_));
  absl::Status status = Insert(record, seq);
  if (status.ok()) {
    seq_ = seq;
    chain_ = ChainAfter(record);
    member_.cached_state().Push(std::string(record));
    status = lease_->Check();
  }
  if (status.ok() || ReasonOf(status) == ErrorReason::kStoreFull) return status;
  lease_->End();
  return MakeError(ErrorReason::kOutcomeUnknown, MessageOf(status));
}

absl::StatusOr<Rows> ActiveStore::RunAppend(std::string_view record, int64_t seq) {
  const int64_t chain = ChainAfter(record);
  const int64_t schema = CurrentRecordSchema();
  const Parameter bytes = Parameter::Bytes(record);
  const std::string address = std::exchange(head_address_, {});
  Rows rows;
  if (!address.empty()) {
    SKEP_ASSIGN_OR_RETURN(
        rows,
        appends_.Run(kAppendAt, {token_, seq_.load(), seq, chain_, chain, schema, bytes, address}));
  }
  if (rows.empty()) {
    SKEP_ASSIGN_OR_RETURN(
        rows, appends_.Run(kAppend, {token_, seq_.load(), seq, chain_, chain, schema, bytes}));
  }
  if (!rows.empty()) head_address_ = rows.Text(0, 0);
  return rows;
}

absl::Status ActiveStore::Insert(std::string_view record, int64_t seq) {
  const MonoTime deadline = clock_.MonoNow() + options_.lease;
  for (bool first = true;; first = false) {
    SKEP_RETURN_IF_ERROR(lease_->Check());
    const absl::StatusOr<Rows> rows = RunAppend(record, seq);
    if (rows.ok() && !rows->empty()) return absl::OkStatus();
    if (rows.ok()) return absl::AbortedError("the store no longer accepts this daemon's writes");
    if (first && MetadataOf(rows.status())["sqlstate"] == kDiskFull)
      return MakeError(ErrorReason::kStoreFull, MessageOf(rows.status()));
    if (first) Log(LogLevel::kWarn, "store.append_retry", {{"error", MessageOf(rows.status())}});
    if (!first && clock_.MonoNow() >= deadline) return rows.status();
    if (!first) clock_.SleepFor(kRetryPause);
  }
}

void ActiveStore::SetSuspendedTables(const SuspendedTables& tables) {
  constexpr size_t kMostTables = 200;  // the list is written with every renewal
  const absl::MutexLock lock(&mutex_);
  suspended_tables_.reset();
  if (!tables || tables->size() > kMostTables) return;
  std::string& text = suspended_tables_.emplace();
  for (const TableId table : *tables) text += table.ToString() + " ";
}

absl::StatusOr<bool> ActiveStore::UpdateLease(bool release, const std::string& successor) {
  std::optional<std::string> suspended;
  {
    const absl::MutexLock lock(&mutex_);
    suspended = suspended_tables_;
  }
  SKEP_RETURN_IF_ERROR(renewals_.Connect());
  SKEP_ASSIGN_OR_RETURN(const Rows rows,
                        renewals_.Run(kUpdateLease,
                                      {token_,
                                       seq_.load(),
                                       int64_t{release},
                                       successor,
                                       renewals_.server(),
                                       int64_t{suspended.has_value()},
                                       suspended.value_or("")}));
  return !rows.empty();
}

void ActiveStore::KeepLease(const std::stop_token& stop) {
  SetThreadName("skep-lease");
  for (bool failing = false; !stop.stop_requested();) {
    const Lease::Time sent = Lease::Now();
    const absl::StatusOr<bool> renewed = UpdateLease(/*release=*/false, "");
    if (renewed.ok() && !*renewed) {
      lease_->End();
      return;
    }
    if (renewed.ok()) {
      lease_->Extend(sent + options_.lease);
    } else if (!failing) {
      Log(LogLevel::kWarn, "failover.renewal_failed", {{"error", MessageOf(renewed.status())}});
    }
    failing = !renewed.ok();
    const auto pause = failing ? kRetryPause : options_.lease / kRenewalsPerLease;
    clock_.SleepFor(pause, stop);
  }
}

void ActiveStore::Resign(const std::string& successor) {
  if (!renewer_.joinable()) return;
  renewer_ = {};
  maintainer_.request_stop();
  // If this fails, or a file is being removed, the others wait for the lease to run out.
  if (lease_->End()) UpdateLease(/*release=*/true, successor).IgnoreError();
}

void ActiveStore::Maintain(const std::stop_token& stop) {
  SetThreadName("skep-checkpoint");
  Connection reports(options_.url, options_.lease / 2);
  for (; !stop.stop_requested(); clock_.SleepFor(kMaintenanceInterval, stop)) {
    member_.Report(reports).IgnoreError();  // the renewals report an outage
    const auto checkpoint = member_.cached_state().CheckpointIfDue(options_.checkpoint_log_bytes);
    absl::Status status = checkpoint.status();
    if (checkpoint.ok() && checkpoint->has_value()) {
      Connection connection(options_.url, kBackgroundTimeout);
      status = WriteCheckpoint(connection, checkpoint->value());
    }
    if (!status.ok())
      Log(LogLevel::kWarn, "store.checkpoint_failed", {{"error", MessageOf(status)}});
  }
}

absl::Status ActiveStore::WriteCheckpoint(Connection& connection,
                                          const Checkpoint& checkpoint) const {
  SKEP_ASSIGN_OR_RETURN(const int64_t id, checkpoint.Insert(connection));
  const Position& position = checkpoint.position;
  SKEP_RETURN_IF_ERROR(
      connection
          .Run(kSwitchCheckpoint,
               {token_, id, std::ssize(checkpoint.parts), position.seq, position.chain})
          .status());
  SKEP_RETURN_IF_ERROR(connection.Run(kTrim, {token_}).status());
  Log(LogLevel::kInfo, "store.checkpoint", {{"seq", position.seq}, {"bytes", checkpoint.bytes}});
  return absl::OkStatus();
}

}  // namespace skep::meta::postgres
