#include "storage/meta/postgres/cached_state.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/random.h"
#include "storage/base/status_macros.h"
#include "storage/meta/log/little_endian.h"
#include "storage/meta/log/record.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr char kSelectPart[] =
    "SELECT record_schema, record FROM skep_checkpoint WHERE id = $1 AND part = $2";
constexpr char kInsertPart[] = "INSERT INTO skep_checkpoint VALUES ($1, $2, $3, $4)";
constexpr char kSelectLog[] = R"sql(
SELECT previous_chain, record_schema, record FROM skep_log WHERE seq > $1 ORDER BY seq LIMIT 1000
)sql";

absl::Status DamagedRow(const std::string& what) {
  return MakeError(
      ErrorReason::kCorruptStore,
      what + " is missing or damaged in PostgreSQL; run `skepd restore` with the last backup");
}

absl::Status LostBatches() { return absl::OutOfRangeError("the store went back in time"); }

absl::Status ApplyRecord(std::string_view record,
                         int64_t salt,
                         int64_t schema,
                         StoredState& state,
                         absl::FunctionRef<std::string()> describe) {
  const std::optional<RecordHeader> header = ReadRecordHeader(record, static_cast<uint64_t>(salt));
  const std::optional<std::string_view> body = header ? BodyOf(*header, record) : std::nullopt;
  if (!header || !body) return DamagedRow(describe());
  Effects effects;
  SKEP_RETURN_IF_ERROR(DecodeBody(*header, *body, effects, static_cast<uint32_t>(schema)));
  ApplyEffects(state, effects);
  return absl::OkStatus();
}

}  // namespace

// The header's checksum covers the body's checksum and the salt, which is the previous chain.
int64_t ChainAfter(std::string_view record) { return GetNumber<uint32_t>(record, 4); }

bool WentBack(const Position& before, const Position& now) {
  if (now.generation != before.generation) return now.generation < before.generation;
  return now.store_id != before.store_id || now.seq < before.seq ||
         (now.seq == before.seq && now.chain != before.chain);
}

absl::StatusOr<Checkpoint> Checkpoint::Of(const StoredState& state, const Position& position) {
  Checkpoint checkpoint{position};
  RecordWriter writer;
  SKEP_RETURN_IF_ERROR(ForEachBatchOf(state, [&](const Effects& batch) -> absl::Status {
    SKEP_RETURN_IF_ERROR(writer.Encode(batch));
    const uint64_t salt = checkpoint.parts.size();
    checkpoint.parts.emplace_back(writer.Seal(salt, CommitSeq(position.seq - 1)));
    checkpoint.bytes += writer.size();
    return absl::OkStatus();
  }));
  return checkpoint;
}

absl::StatusOr<int64_t> Checkpoint::Insert(Connection& connection) const {
  const auto id = static_cast<int64_t>(SystemRandom().NextUint64());
  for (int64_t part = 0; part < std::ssize(parts); ++part) {
    SKEP_RETURN_IF_ERROR(
        connection
            .Run(kInsertPart, {id, part, CurrentRecordSchema(), Parameter::Bytes(parts[part])})
            .status());
  }
  return id;
}

absl::StatusOr<Head> CachedState::CatchUp(Connection& connection) {
  const absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(ApplyQueue());
  absl::StatusOr<Head> head = ReadHead(connection);
  if (!head.ok() || (loaded_ && head->position == position_)) return head;
  SKEP_RETURN_IF_ERROR(connection.RunScript("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
  head = ReadSnapshot(connection);
  if (head.ok()) {
    SKEP_RETURN_IF_ERROR(connection.RunScript("COMMIT"));
  } else {
    connection.Disconnect();
  }
  return head;
}

absl::StatusOr<Head> CachedState::ReadSnapshot(Connection& connection) {
  SKEP_ASSIGN_OR_RETURN(Head head, ReadHead(connection));
  if (loaded_ && WentBack(position_, head.position)) return LostBatches();
  if (!loaded_ || position_.generation != head.position.generation ||
      position_.seq < head.log_start) {
    SKEP_RETURN_IF_ERROR(ReadCheckpoint(connection, head));
  }
  if (std::exchange(checkpoint_id_, head.checkpoint_id) != head.checkpoint_id) log_bytes_ = 0;
  SKEP_RETURN_IF_ERROR(ReadLog(connection, head));
  return head;
}

absl::Status CachedState::ReadCheckpoint(Connection& connection, const Head& head) {
  StoredState state;
  int64_t bytes = 0;
  for (int64_t part = 0; part < head.checkpoint_parts; ++part) {
    const auto describe = [part] { return fmt::format("part {} of the checkpoint", part); };
    SKEP_ASSIGN_OR_RETURN(const Rows rows, connection.Run(kSelectPart, {head.checkpoint_id, part}));
    if (rows.empty()) return DamagedRow(describe());
    SKEP_RETURN_IF_ERROR(ApplyRecord(rows.Text(0, 1), part, rows.Integer(0, 0), state, describe));
    bytes += std::ssize(rows.Text(0, 1));
  }
  state_ = std::move(state);
  loaded_ = true;
  position_ = head.checkpoint;
  checkpoint_bytes_ = bytes;
  log_bytes_ = 0;
  return absl::OkStatus();
}

absl::Status CachedState::ReadLog(Connection& connection, const Head& head) {
  while (position_.seq < head.position.seq) {
    SKEP_ASSIGN_OR_RETURN(const Rows rows, connection.Run(kSelectLog, {position_.seq}));
    if (rows.empty()) return DamagedRow(fmt::format("the write batch after {}", position_.seq));
    for (int row = 0; row < rows.size(); ++row) {
      // A record that directly follows another history, as opposed to a missing row.
      const std::string_view record = rows.Text(row, 2);
      const auto header = ReadRecordHeader(record, static_cast<uint64_t>(rows.Integer(row, 0)));
      if (header && header->before.value() == position_.seq &&
          rows.Integer(row, 0) != position_.chain)
        return LostBatches();
      SKEP_RETURN_IF_ERROR(Apply(record, rows.Integer(row, 1)));
    }
  }
  return absl::OkStatus();
}

absl::Status CachedState::Apply(std::string_view record, int64_t schema) {
  SKEP_RETURN_IF_ERROR(ApplyRecord(record, position_.chain, schema, state_, [seq = position_.seq] {
    return fmt::format("the write batch after {}", seq);
  }));
  position_.seq = state_.counters.seq.value();
  position_.chain = ChainAfter(record);
  log_bytes_ += std::ssize(record);
  return absl::OkStatus();
}

void CachedState::Push(std::string record) {
  const absl::MutexLock lock(&queue_mutex_);
  queue_.push_back(std::move(record));
}

absl::Status CachedState::ApplyQueue() {
  std::vector<std::string> records;
  {
    const absl::MutexLock lock(&queue_mutex_);
    records.swap(queue_);
  }
  for (const std::string& record : records) {
    if (broken_.ok()) broken_ = Apply(record, CurrentRecordSchema());
  }
  return broken_;
}

std::optional<Position> CachedState::position() {
  const absl::MutexLock lock(&mutex_);
  ApplyQueue().IgnoreError();  // every other call returns it
  return loaded_ ? std::optional(position_) : std::nullopt;
}

absl::StatusOr<StateCopy> CachedState::Copy() {
  const absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(ApplyQueue());
  if (!loaded_) return MakeError(ErrorReason::kStoreBusy, "the store has not been read yet");
  return StateCopy{static_cast<uint64_t>(position_.store_id), state_};
}

absl::StatusOr<std::optional<Checkpoint>> CachedState::CheckpointIfDue(int64_t min_log_bytes) {
  const absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(ApplyQueue());
  if (!loaded_ || log_bytes_ < std::max(min_log_bytes, checkpoint_bytes_)) return std::nullopt;
  SKEP_ASSIGN_OR_RETURN(Checkpoint checkpoint, Checkpoint::Of(state_, position_));
  checkpoint_bytes_ = checkpoint.bytes;
  log_bytes_ = 0;
  return std::optional(std::move(checkpoint));
}

}  // namespace skep::meta::postgres
