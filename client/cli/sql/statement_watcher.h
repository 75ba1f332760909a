#pragma once

#include <pthread.h>

#include <thread>

#include <absl/synchronization/mutex.h>
#include <absl/synchronization/notification.h>

#include "client/cli/context.h"
#include "client/sql/connection.h"

namespace skep::cli {

// While it exists, passes Ctrl-C on to the connection's statement and shows its progress on a
// terminal.
class StatementWatcher {
 public:
  StatementWatcher(Run& run, sql::Connection& connection, bool is_at_prompt = false);
  ~StatementWatcher();

  // Call this before printing anything.
  void HideProgress();

 private:
  void WatchStatement();

  Run& run_;
  sql::Connection& connection_;
  const bool is_at_prompt_;
  const pthread_t printer_ = pthread_self();  // runs the statement
  absl::Mutex mutex_;
  bool may_show_ ABSL_GUARDED_BY(mutex_);
  bool showing_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Notification done_;
  std::thread thread_;
};

}  // namespace skep::cli
