#include "storage/meta/postgres/connection.h"

#include <endian.h>
#include <poll.h>

#include <cerrno>
#include <vector>

#include <fmt/format.h>

#include "storage/base/random.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr Oid kBytea = 17;
constexpr Oid kBigint = 20;
constexpr Oid kText = 25;
constexpr int kBinaryFormat = 1;
constexpr size_t kBytesPerMillisecond = 2'000;  // the slowest disk that is waited for

// The timeouts free what a daemon that vanished or was paused still holds on the server. The
// page cost has a row found by its address even if its table was small when the plan was made.
constexpr char kSessionSettings[] = R"sql(
SET statement_timeout = 0;
SET lock_timeout = '2s';
SET idle_in_transaction_session_timeout = '1min';
SET default_transaction_isolation = 'read committed';
SET client_min_messages = warning;
SET random_page_cost = 0.1;
SET tcp_keepalives_idle = 2;
SET tcp_keepalives_interval = 1;
SET tcp_keepalives_count = 8;
SELECT set_config('synchronous_commit', 'on', false)
WHERE current_setting('synchronous_commit') <> 'remote_apply'
)sql";

// The first eight digits of a WAL file's name are the timeline. Amazon Aurora refuses to tell it,
// and every start of a server then counts as a possible failover.
constexpr char kServerIdentity[] = R"sql(
DO $$ BEGIN
  PERFORM set_config('skep.server',
    system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8), false)
  FROM pg_control_system();
EXCEPTION WHEN OTHERS THEN
  PERFORM set_config('skep.server',
    'started/' || extract(epoch FROM pg_postmaster_start_time()), false);
END $$;
SELECT current_setting('skep.server')
)sql";

constexpr std::string_view kUnknownStatement = "26000";
constexpr std::string_view kPoolAdvice =
    "a connection pool in transaction mode shares the sessions of its clients, and skepd needs its "
    "own; connect directly, or set the pool to session mode (PgBouncer's pool_mode)";

void NoteWarning(void* warning, const PGresult* notice) {
  const char* const message = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
  *static_cast<std::string*>(warning) = message != nullptr ? message : "a warning";
}

}  // namespace

std::string CheckUrl(const std::string& url) {
  const bool has_scheme = url.starts_with("postgresql://") || url.starts_with("postgres://");
  PQconninfoOption* const parsed = has_scheme ? PQconninfoParse(url.c_str(), nullptr) : nullptr;
  if (parsed == nullptr)
    return "postgresql://USER@HOST[:PORT][,HOST...]/DATABASE, with libpq's parameters only";
  PQconninfoFree(parsed);
  return {};
}

Parameter::Parameter(int64_t value)
    : type(kBigint), big_endian(htobe64(static_cast<uint64_t>(value))) {}

Parameter::Parameter(const std::string& text) : type(kText), bytes(text) {}

Parameter Parameter::Bytes(std::string_view bytes) {
  Parameter parameter(int64_t{0});
  parameter.type = kBytea;
  parameter.bytes = bytes;
  return parameter;
}

std::string_view Rows::Text(int row, int column) const {
  return {PQgetvalue(get(), row, column), static_cast<size_t>(PQgetlength(get(), row, column))};
}

int64_t Rows::Integer(int row, int column) const {
  uint64_t value = 0;
  for (const char byte : Text(row, column)) value = value << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(value);
}

absl::Status Connection::Connect() {
  if (link_ != nullptr) return absl::OkStatus();
  // The URL overrides what stands before it.
  const char* const keys[] = {"fallback_application_name",
                              "connect_timeout",
                              "dbname",
                              "client_encoding",
                              "target_session_attrs",
                              nullptr};
  const char* const values[] = {"skepd", "2", url_.c_str(), "UTF8", "read-write", nullptr};
  link_.reset(PQconnectdbParams(keys, values, /*expand_dbname=*/1));
  prepared_.clear();
  // Should a pool mix sessions after all, no connection runs the statements of another.
  statement_prefix_ = fmt::format("skep_{:x}_", SystemRandom().NextUint64());
  if (PQstatus(link_.get()) != CONNECTION_OK || PQsetnonblocking(link_.get(), 1) != 0)
    return Fail(PQerrorMessage(link_.get()));
  PQsetNoticeReceiver(link_.get(), NoteWarning, &warning_);
  SKEP_RETURN_IF_ERROR(Await(PQsendQuery(link_.get(), kSessionSettings)).status());
  SKEP_ASSIGN_OR_RETURN(const Rows identity, Await(PQsendQuery(link_.get(), kServerIdentity)));
  server_ = identity.Text(0, 0);
  return absl::OkStatus();
}

absl::StatusOr<std::string> Connection::ServerProcess() {
  SKEP_RETURN_IF_ERROR(Connect());
  SKEP_ASSIGN_OR_RETURN(const Rows rows,
                        Await(PQsendQuery(link_.get(), "SELECT pg_backend_pid()")));
  return std::string(rows.Text(0, 0));
}

// A pool that prefers the session used last gives it to both connections. Any other gives one
// connection different ones.
absl::Status Connection::CheckHasOwnSession() {
  SKEP_ASSIGN_OR_RETURN(const std::string own, ServerProcess());
  Connection other(url_, timeout_);
  for (Connection* const connection : {&other, this, this, &other, &other, this}) {
    SKEP_ASSIGN_OR_RETURN(const std::string process, connection->ServerProcess());
    if ((process == own) != (connection == this))
      return MakeError(ErrorReason::kNotSupported, kPoolAdvice);
  }
  return absl::OkStatus();
}

absl::Status Connection::Prepare(const char* sql, std::initializer_list<Parameter> parameters) {
  if (prepared_.contains(sql)) return absl::OkStatus();
  const std::string name = statement_prefix_ + std::to_string(prepared_.size());
  std::vector<Oid> types;
  for (const Parameter& parameter : parameters) types.push_back(parameter.type);
  const int count = static_cast<int>(types.size());
  SKEP_RETURN_IF_ERROR(
      Await(PQsendPrepare(link_.get(), name.c_str(), sql, count, types.data())).status());
  prepared_[sql] = name;
  return absl::OkStatus();
}

absl::StatusOr<Rows> Connection::Run(const char* sql, std::initializer_list<Parameter> parameters) {
  SKEP_RETURN_IF_ERROR(Connect());
  SKEP_RETURN_IF_ERROR(Prepare(sql, parameters));
  std::vector<const char*> values;
  std::vector<int> lengths;
  size_t bytes = 0;
  for (const Parameter& parameter : parameters) {
    const std::string_view number(reinterpret_cast<const char*>(&parameter.big_endian), 8);
    const std::string_view value = parameter.type == kBigint ? number : parameter.bytes;
    values.push_back(value.data());
    lengths.push_back(static_cast<int>(value.size()));
    bytes += value.size();
  }
  const std::vector<int> formats(values.size(), kBinaryFormat);
  return Await(PQsendQueryPrepared(link_.get(),
                                   prepared_[sql].c_str(),
                                   static_cast<int>(values.size()),
                                   values.data(),
                                   lengths.data(),
                                   formats.data(),
                                   kBinaryFormat),
               bytes);
}

absl::Status Connection::RunScript(const char* sql) {
  SKEP_RETURN_IF_ERROR(Connect());
  return Await(PQsendQuery(link_.get(), sql)).status();
}

absl::StatusOr<Rows> Connection::Await(int sent, size_t bytes) {
  PGconn* const link = link_.get();
  const int patience = static_cast<int>(timeout_.count() + bytes / kBytesPerMillisecond);
  warning_.clear();
  Rows last;
  for (bool alive = sent == 1; alive;) {
    const int unsent = PQflush(link);
    if (unsent < 0) break;
    if (unsent > 0 || PQisBusy(link) != 0) {
      pollfd socket{
          PQsocket(link), static_cast<int16_t>(unsent > 0 ? POLLIN | POLLOUT : POLLIN), 0};
      if (::poll(&socket, 1, patience) == 0)
        return Fail(fmt::format("no answer for {} ms", patience));
      alive = PQconsumeInput(link) == 1;
      continue;
    }
    Rows next(PQgetResult(link));
    // Somebody else may have cancelled the wait for a replica.
    if (next.get() == nullptr && !warning_.empty()) return Fail(warning_);
    if (next.get() == nullptr) return last;
    if (PQresultStatus(next.get()) == PGRES_FATAL_ERROR) {
      const char* const message = PQresultErrorField(next.get(), PG_DIAG_MESSAGE_PRIMARY);
      return Fail(message != nullptr ? message : PQerrorMessage(link),
                  PQresultErrorField(next.get(), PG_DIAG_SQLSTATE));
    }
    last = std::move(next);
  }
  return Fail(PQerrorMessage(link));
}

absl::Status Connection::Fail(std::string_view message, const char* sqlstate) {
  std::vector<std::string> lines;
  for (const std::string_view line : SplitText(message, '\n')) {
    if (!line.empty() && line[0] != '\t') lines.emplace_back(line);  // the others are guesses
  }
  if (sqlstate != nullptr && sqlstate == kUnknownStatement) lines.emplace_back(kPoolAdvice);
  ErrorMetadata metadata;
  if (sqlstate != nullptr) metadata["sqlstate"] = sqlstate;
  Disconnect();
  return MakeError(
      ErrorReason::kStorageUnreadable, "PostgreSQL: " + Printable(JoinText(lines, "; ")), metadata);
}

}  // namespace skep::meta::postgres
