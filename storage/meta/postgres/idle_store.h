#pragma once

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "storage/meta/postgres/cached_state.h"
#include "storage/meta/postgres/options.h"

namespace skep::meta::postgres {

// A store that no daemon serves, for a restore or a move. It holds no lock: a change fails with
// kStoreBusy if a daemon has taken the store over since Open.
class IdleStore {
 public:
  // Waits for the lease of a killed daemon to run out. Errors: kStoreBusy if one is active.
  static absl::StatusOr<std::unique_ptr<IdleStore>> Open(const Options& options);

  // Unset if the database has no store.
  const std::optional<Head>& head() const { return head_; }
  // Errors: NOT_FOUND, as a clause; kCorruptStore.
  absl::StatusOr<StateCopy> Load();
  // Replaces the store in one transaction. A `report` keeps it unreviewed.
  absl::StatusOr<Position> Replace(const StateCopy& copy, const std::string& report);
  // Stops every daemon from serving it.
  absl::Status MarkMoved(const std::string& destination);

 private:
  explicit IdleStore(const Options& options) : connection_(options.url, kBackgroundTimeout) {}
  // Begins a transaction in which no daemon can take over.
  absl::Status Lock();

  Connection connection_;
  std::optional<Head> head_;
};

}  // namespace skep::meta::postgres
