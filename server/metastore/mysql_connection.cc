#include <mysql.h>

#include "server/metastore/sql_connection.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

class MysqlConnection final : public SqlConnection {
 public:
  absl::Status Open(const DatabaseLogin& login) {
    MYSQL* link = link_.get();
    if (link == nullptr) {
      return MakeError(ErrorReason::kMetastoreUnavailable, "MariaDB's library did not start");
    }
    const unsigned tcp = MYSQL_PROTOCOL_TCP;  // also for "localhost"
    const unsigned off = 0;
    const my_bool on = 1;
    mysql_options(link, MYSQL_OPT_PROTOCOL, &tcp);
    mysql_options(link, MYSQL_OPT_LOCAL_INFILE, &off);  // or the server could ask for any file
    mysql_options(link, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    for (const mysql_option timeout :
         {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT}) {
      mysql_options(link, timeout, &kSqlTimeoutSeconds);
    }
    if (!login.ca_file.empty()) {
      mysql_options(link, MYSQL_OPT_SSL_CA, login.ca_file.c_str());
      mysql_options(link, MYSQL_OPT_SSL_ENFORCE, &on);
      mysql_options(link, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &on);
    }
    // Without CLIENT_FOUND_ROWS, an UPDATE does not count a row that it leaves as it was.
    if (mysql_real_connect(link,
                           login.host.c_str(),
                           login.user.c_str(),
                           login.password.c_str(),
                           login.name.c_str(),
                           login.port,
                           nullptr,
                           CLIENT_FOUND_ROWS) == nullptr) {
      return LastError();
    }
    return Run("SET autocommit = 1").status();
  }

  absl::StatusOr<SqlResult> Run(const std::string& statement) override {
    if (mysql_real_query(link_.get(), statement.data(), statement.size()) != 0) return LastError();
    const unsigned columns = mysql_field_count(link_.get());
    if (columns == 0)
      return SqlResult{.matched = static_cast<int64_t>(mysql_affected_rows(link_.get()))};
    const std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)> reply(
        mysql_store_result(link_.get()), mysql_free_result);
    if (reply == nullptr) return LastError();
    SqlResult result;
    while (const char* const* row = mysql_fetch_row(reply.get())) {
      std::vector<std::string>& values = result.rows.emplace_back();
      for (unsigned i = 0; i < columns; ++i) values.emplace_back(row[i] == nullptr ? "" : row[i]);
    }
    return result;
  }

  absl::StatusOr<std::string> Quote(const std::string& text) override {
    std::string escaped(2 * text.size() + 1, '\0');
    const size_t size =
        mysql_real_escape_string(link_.get(), escaped.data(), text.data(), text.size());
    if (size >= escaped.size()) return LastError();
    escaped.resize(size);
    return "'" + escaped + "'";
  }

 private:
  absl::Status LastError() const {
    return MakeError(ErrorReason::kMetastoreUnavailable, Printable(mysql_error(link_.get())));
  }

  const std::unique_ptr<MYSQL, decltype(&mysql_close)> link_{mysql_init(nullptr), mysql_close};
};

}  // namespace

absl::StatusOr<std::unique_ptr<SqlConnection>> ConnectToMysql(const DatabaseLogin& login) {
  auto connection = std::make_unique<MysqlConnection>();
  SKEP_RETURN_IF_ERROR(connection->Open(login));
  return connection;
}

}  // namespace skep::metastore
