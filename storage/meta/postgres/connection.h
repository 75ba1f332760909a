#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <libpq-fe.h>

namespace skep::meta::postgres {

// Why `url` is not a connection URI; empty if it is one. Never quotes a password.
std::string CheckUrl(const std::string& url);

// A bigint, text or bytea. Refers to the bytes that it was given.
struct Parameter {
  Parameter(int64_t value);            // NOLINT(google-explicit-constructor)
  Parameter(const std::string& text);  // NOLINT(google-explicit-constructor)
  static Parameter Bytes(std::string_view bytes);

  Oid type;
  std::string_view bytes;
  uint64_t big_endian = 0;
};

class Rows {
 public:
  explicit Rows(PGresult* result = nullptr) : result_(result, PQclear) {}

  int size() const { return PQntuples(result_.get()); }
  bool empty() const { return size() == 0; }
  // NULL is empty, or 0.
  std::string_view Text(int row, int column) const;
  int64_t Integer(int row, int column) const;  // also of a boolean
  PGresult* get() const { return result_.get(); }

 private:
  std::unique_ptr<PGresult, decltype(&PQclear)> result_;
};

// A session with the primary server. It connects on demand, and disconnects after any error, which
// rolls back an open transaction. A statement that failed may still have committed.
//
// A statement is never cancelled: PostgreSQL reports success if that interrupts the wait for a
// synchronous replica. Errors are kStorageUnreadable, with the metadata sqlstate if the server
// refused the statement. Confined to one thread at a time.
class Connection {
 public:
  Connection(std::string url, std::chrono::milliseconds timeout)
      : url_(std::move(url)), timeout_(timeout) {}
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  absl::Status Connect();
  // Errors: kNotSupported behind a pool in transaction or statement mode. That would lose the
  // session's settings, on which the durability of commits depends. Opens a second connection.
  absl::Status CheckHasOwnSession();
  // `sql` is one statement, and must be a literal: it is prepared once.
  absl::StatusOr<Rows> Run(const char* sql, std::initializer_list<Parameter> parameters = {});
  // Any number of statements, as one transaction unless they say otherwise.
  absl::Status RunScript(const char* sql);
  void Disconnect() { link_.reset(); }

  // Changes when a replica is promoted or the database is restored elsewhere; on a server that
  // hides its timeline, with each restart. Needs Connect.
  const std::string& server() const { return server_; }

 private:
  absl::StatusOr<std::string> ServerProcess();
  absl::Status Prepare(const char* sql, std::initializer_list<Parameter> parameters);
  // Waits for the last result of what libpq was given; `sent` is what libpq returned.
  absl::StatusOr<Rows> Await(int sent, size_t bytes = 0);
  absl::Status Fail(std::string_view message, const char* sqlstate = nullptr);

  const std::string url_;
  const std::chrono::milliseconds timeout_;  // of silence
  std::unique_ptr<PGconn, decltype(&PQfinish)> link_{nullptr, PQfinish};
  std::map<const char*, std::string> prepared_;
  std::string statement_prefix_;
  std::string server_;
  std::string warning_;
};

}  // namespace skep::meta::postgres
