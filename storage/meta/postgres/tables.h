#pragma once

// The store's tables in PostgreSQL; docs/internals/store.md describes them.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/meta/postgres/connection.h"

namespace skep::meta::postgres {

// A point in the history of a store.
struct Position {
  int64_t store_id = 0;
  int64_t generation = 0;  // grows when a restore or a move replaces the store
  int64_t seq = 0;
  int64_t chain = 0;  // a checksum of all write batches of the generation

  bool operator==(const Position&) const = default;
};

struct LeaseRow {
  int64_t token = 0;  // random for each term
  int64_t changes = 0;
  std::string holder;
  std::chrono::milliseconds duration{0};
  bool released = false;
  std::string successor;
  std::string server;  // Connection::server() at the last renewal
  bool synchronous = false;
  std::optional<std::string> suspended_tables;
};

struct Head {
  Position position;
  int64_t epoch = 0;
  int64_t record_schema = 0;
  int64_t log_start = 0;  // the log has every batch after this one
  int64_t checkpoint_id = 0;
  int64_t checkpoint_parts = 0;
  Position checkpoint;
  std::string halted;  // why no daemon may serve the store
  std::string moved_to;
  LeaseRow lease;
  bool unreviewed = false;  // skep_restore_report has a row
};

// Errors: NOT_FOUND if the database has no store; kNotSupported for a newer one; those of Run.
absl::StatusOr<Head> ReadHead(Connection& connection);
// Creates an empty store, unless there is one.
absl::Status CreateTables(Connection& connection);

// Tells when a lease has run out, without comparing clocks: its holder counts it from before a
// renewal was sent, and this from after the renewal was seen.
class LeaseWatch {
 public:
  explicit LeaseWatch(const Clock& clock) : clock_(clock) {}

  void See(const LeaseRow& lease);
  // After an outage the holder gets a whole lease to come back.
  void Restart() { seen_.reset(); }
  bool HasRunOut() const;
  bool saw_renewal() const { return saw_renewal_; }

 private:
  const Clock& clock_;
  std::optional<LeaseRow> seen_;
  MonoTime since_;
  bool saw_renewal_ = false;
};

}  // namespace skep::meta::postgres
