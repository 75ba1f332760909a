#include "storage/meta/postgres/tables.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/meta/log/record.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr int64_t kTableFormat = 1;
constexpr std::string_view kUndefinedTable = "42P01";

// The lock keeps two daemons that start together apart. Records are stored uncompressed, because
// clients wait for each.
constexpr char kCreateTables[] = R"sql(
SELECT pg_advisory_xact_lock(1397441872);
DO $$ BEGIN
IF to_regclass('skep_head') IS NOT NULL THEN RETURN; END IF;
CREATE TABLE skep_head (
  id boolean PRIMARY KEY DEFAULT true CHECK (id),
  format integer NOT NULL,
  store_id bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  epoch bigint NOT NULL DEFAULT 0,
  token bigint NOT NULL DEFAULT 0,
  seq bigint NOT NULL DEFAULT 0,
  chain bigint NOT NULL DEFAULT 0,
  record_schema integer NOT NULL DEFAULT 0,
  log_start bigint NOT NULL DEFAULT 0,
  checkpoint_id bigint NOT NULL DEFAULT 0,
  checkpoint_parts integer NOT NULL DEFAULT 0,
  checkpoint_seq bigint NOT NULL DEFAULT 0,
  checkpoint_chain bigint NOT NULL DEFAULT 0,
  halted text NOT NULL DEFAULT '',
  halted_seq bigint NOT NULL DEFAULT -1,
  moved_to text NOT NULL DEFAULT '');
CREATE TABLE skep_lease (
  id boolean PRIMARY KEY DEFAULT true CHECK (id),
  token bigint NOT NULL DEFAULT 0,
  changes bigint NOT NULL DEFAULT 0,
  holder text NOT NULL DEFAULT '',
  duration_ms bigint NOT NULL DEFAULT 0,
  released boolean NOT NULL DEFAULT true,
  successor text NOT NULL DEFAULT '',
  server text NOT NULL DEFAULT '',
  synchronous boolean NOT NULL DEFAULT false,
  suspended_tables text);
CREATE TABLE skep_log (
  seq bigint PRIMARY KEY,
  previous_chain bigint NOT NULL,
  record_schema integer NOT NULL,
  record bytea NOT NULL);
ALTER TABLE skep_log ALTER record SET STORAGE EXTERNAL, SET (toast_tuple_target = 8160,
  vacuum_truncate = false);
CREATE TABLE skep_checkpoint (
  id bigint,
  part integer,
  record_schema integer NOT NULL,
  record bytea NOT NULL,
  PRIMARY KEY (id, part));
CREATE TABLE skep_restore_report (report text NOT NULL);
CREATE UNLOGGED TABLE skep_daemons (
  name text PRIMARY KEY,
  process bigint NOT NULL,
  endpoints text NOT NULL,
  warehouse_roots text NOT NULL,
  version text NOT NULL,
  seq bigint NOT NULL,
  seen_at timestamptz NOT NULL);
INSERT INTO skep_head (format, store_id) VALUES (1, hashtextextended(gen_random_uuid()::text, 0));
INSERT INTO skep_lease DEFAULT VALUES;
END $$
)sql";

constexpr char kReadHead[] = R"sql(
SELECT format, store_id, generation, seq, chain, epoch, record_schema, log_start,
  checkpoint_id, checkpoint_parts, checkpoint_seq, checkpoint_chain, halted, moved_to,
  l.token, changes, holder, duration_ms, released, successor, server, synchronous,
  EXISTS (SELECT FROM skep_restore_report), suspended_tables IS NOT NULL, suspended_tables
FROM skep_head, skep_lease l
)sql";

}  // namespace

absl::Status CreateTables(Connection& connection) { return connection.RunScript(kCreateTables); }

absl::StatusOr<Head> ReadHead(Connection& connection) {
  const absl::StatusOr<Rows> rows = connection.Run(kReadHead);
  if (MetadataOf(rows.status())["sqlstate"] == kUndefinedTable)
    return absl::NotFoundError("the database of store.url holds no store");
  SKEP_RETURN_IF_ERROR(rows.status());
  if (rows->empty()) {
    return MakeError(ErrorReason::kCorruptStore,
                     "the row of skep_head or skep_lease is missing; drop the tables named skep_* "
                     "and run `skepd restore`");
  }
  int column = 0;
  const auto integer = [&] { return rows->Integer(0, column++); };
  const auto text = [&] { return std::string(rows->Text(0, column++)); };
  const int64_t format = integer();
  Head head{{integer(), integer(), integer(), integer()}, integer(), integer(), integer()};
  head.checkpoint_id = integer();
  head.checkpoint_parts = integer();
  head.checkpoint = {head.position.store_id, head.position.generation, integer(), integer()};
  head.halted = text();
  head.moved_to = text();
  head.lease = {integer(), integer(), text(), std::chrono::milliseconds(integer())};
  head.lease.released = integer() != 0;
  head.lease.successor = text();
  head.lease.server = text();
  head.lease.synchronous = integer() != 0;
  head.unreviewed = integer() != 0;
  if (integer() != 0) head.lease.suspended_tables = text();
  if (format == kTableFormat && head.record_schema <= CurrentRecordSchema()) return head;
  return MakeError(ErrorReason::kNotSupported,
                   fmt::format("the store in PostgreSQL has format {} and schema {}, and this "
                               "version reads {} and {}; upgrade skepd",
                               format,
                               head.record_schema,
                               kTableFormat,
                               CurrentRecordSchema()));
}

void LeaseWatch::See(const LeaseRow& lease) {
  if (seen_ && seen_->token == lease.token && seen_->changes == lease.changes) return;
  saw_renewal_ |= seen_.has_value();
  seen_ = lease;
  since_ = clock_.MonoNow();
}

bool LeaseWatch::HasRunOut() const {
  // The margin allows for clocks that run at different speeds.
  return seen_ && clock_.MonoNow() - since_ > seen_->duration * 51 / 50;
}

}  // namespace skep::meta::postgres
