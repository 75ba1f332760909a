#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/metastore/database_options.h"

namespace skep::metastore {

inline constexpr unsigned kSqlTimeoutSeconds = 20;

struct SqlResult {
  std::vector<std::vector<std::string>> rows;  // NULL is the empty string
  int64_t matched = 0;                         // by an INSERT, UPDATE or DELETE
};

// A blocking connection in UTF-8. Outside BEGIN and COMMIT each statement commits by itself. Every
// error is UNAVAILABLE, in the library's words. Thread-compatible.
class SqlConnection {
 public:
  virtual ~SqlConnection() = default;

  virtual absl::StatusOr<SqlResult> Run(const std::string& statement) = 0;
  // As a string literal.
  virtual absl::StatusOr<std::string> Quote(const std::string& text) = 0;
};

absl::StatusOr<std::unique_ptr<SqlConnection>> ConnectToPostgres(const DatabaseLogin& login);
absl::StatusOr<std::unique_ptr<SqlConnection>> ConnectToMysql(const DatabaseLogin& login);

}  // namespace skep::metastore
