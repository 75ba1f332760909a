#pragma once

#include <functional>
#include <string>

#include <absl/status/status.h>

#include "client/sql/syntax/variables.h"
#include "skep/session.h"
#include "storage/base/clock.h"
#include "storage/fs/file_system.h"

namespace skep::sql {

// SHOW TRANSACTIONS, LOCKS or COMPACTIONS.
struct ActivityRequest {
  enum class Kind { kTransactions, kLocks, kCompactions };
  Kind kind = Kind::kTransactions;
  std::string resource = {};  // DB[.TABLE[/PARTITION]]; empty: all
  bool extended = false;
};

// What a connection needs from its program. The references must outlive the connection.
struct Environment {
  client::Session& session;
  fs::FileSystem& fs;
  Clock& clock;
  std::string working_directory;
  client::LockOptions lock;
  std::function<void(const std::string&)> warn;
  std::function<absl::Status(const ActivityRequest&)> show_activity;
};

// What USE and SET change.
struct Settings {
  std::string database = "default";
  bool rewrite_with_views = true;
  bool timing = false;
  Variables variables;
};

}  // namespace skep::sql
