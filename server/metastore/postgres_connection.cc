#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <libpq-fe.h>

#include "server/metastore/sql_connection.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

class PostgresConnection final : public SqlConnection {
 public:
  absl::Status Open(const DatabaseLogin& login) {
    // libpq takes those that are empty from its environment variables.
    const std::pair<const char*, std::string> parameters[] = {
        {"host", login.host},
        {"port", std::to_string(login.port)},
        {"dbname", login.name},
        {"user", login.user},
        {"password", login.password},
        {"sslmode", login.ca_file.empty() ? "" : "verify-full"},
        {"sslrootcert", login.ca_file},
        {"client_encoding", "UTF8"},
        {"application_name", "skepd"},
        {"connect_timeout", std::to_string(kSqlTimeoutSeconds)},
        {"keepalives_idle", std::to_string(kSqlTimeoutSeconds)},
        {"tcp_user_timeout", std::to_string(kSqlTimeoutSeconds * 1000)}};
    std::vector<const char*> keys;
    std::vector<const char*> values;
    for (const auto& [key, value] : parameters) {
      keys.push_back(key);
      values.push_back(value.c_str());
    }
    keys.push_back(nullptr);
    values.push_back(nullptr);
    link_.reset(PQconnectdbParams(keys.data(), values.data(), /*expand_dbname=*/0));
    if (PQstatus(link_.get()) != CONNECTION_OK) return LastError();
    // The default prints them between the lines of the log.
    PQsetNoticeProcessor(link_.get(), [](void*, const char*) {}, nullptr);
    return Run(fmt::format("SET statement_timeout = '{}s'", kSqlTimeoutSeconds)).status();
  }

  absl::StatusOr<SqlResult> Run(const std::string& statement) override {
    const std::unique_ptr<PGresult, decltype(&PQclear)> reply(
        PQexec(link_.get(), statement.c_str()), PQclear);
    const ExecStatusType status = PQresultStatus(reply.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) return LastError();
    SqlResult result{.matched = ParseInt64(PQcmdTuples(reply.get())).value_or(0)};
    for (int row = 0; row < PQntuples(reply.get()); ++row) {
      std::vector<std::string>& values = result.rows.emplace_back();
      for (int column = 0; column < PQnfields(reply.get()); ++column) {
        values.emplace_back(PQgetvalue(reply.get(), row, column));
      }
    }
    return result;
  }

  absl::StatusOr<std::string> Quote(const std::string& text) override {
    const std::unique_ptr<char, decltype(&PQfreemem)> quoted(
        PQescapeLiteral(link_.get(), text.data(), text.size()), PQfreemem);
    if (quoted == nullptr) return LastError();
    return std::string(quoted.get());
  }

 private:
  absl::Status LastError() const {
    const std::string_view message = PQerrorMessage(link_.get());
    return MakeError(ErrorReason::kMetastoreUnavailable,
                     Printable(message.substr(0, message.find('\n'))));
  }

  std::unique_ptr<PGconn, decltype(&PQfinish)> link_{nullptr, PQfinish};
};

}  // namespace

absl::StatusOr<std::unique_ptr<SqlConnection>> ConnectToPostgres(const DatabaseLogin& login) {
  auto connection = std::make_unique<PostgresConnection>();
  SKEP_RETURN_IF_ERROR(connection->Open(login));
  return connection;
}

}  // namespace skep::metastore
