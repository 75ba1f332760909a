#pragma once

#include <string>

#include <absl/status/statusor.h>

namespace skep::metastore {

// The flags that name a Hive 3 metastore's database.
struct DatabaseOptions {
  std::string url;            // SCHEME://USER@HOST[:PORT]/NAME
  std::string password_file;  // may be empty
  std::string ca_file;        // empty: TLS is not required
};

struct DatabaseLogin {
  bool postgres = false;  // otherwise MySQL or MariaDB
  std::string user;
  std::string host;
  int port = 0;
  std::string name;
  std::string password;
  std::string ca_file;
};

// Parses the URL and reads the password. A URL that passes holds no password, and can be logged.
// Errors: kInvalidRequest.
absl::StatusOr<DatabaseLogin> ReadLogin(const DatabaseOptions& options);

}  // namespace skep::metastore
