#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <absl/status/status.h>

#include "server/loop/peer.h"
#include "server/state/state.h"

namespace skep::loop {

// The directories of the warehouse in which the daemon may delete or move files for a caller. It
// can do more than its users, so a location that a caller gives must not decide that. Immutable.
class Reach {
 public:
  // Everywhere.
  Reach() = default;
  // `databases` maps the directories of all databases to whether `user` may write to one that is
  // there.
  Reach(std::string user, std::map<std::string, bool> databases)
      : everywhere_(false), user_(std::move(user)), databases_(std::move(databases)) {}

  // Succeeds for a directory in that of one of the user's databases. `action` takes the directory
  // as its object. Errors: kPermissionDenied.
  absl::Status CheckFiles(const std::string& directory, std::string_view action) const;
  // The same, but an empty directory may also be outside all databases.
  absl::Status CheckVacant(const std::string& directory, std::string_view action) const;

 private:
  absl::Status Check(const std::string& directory, std::string_view action, bool vacant) const;

  bool everywhere_ = true;
  std::string user_;
  std::map<std::string, bool> databases_;
};

// Runs on the loop's thread.
using ReachOf = std::function<Reach(const Peer&, const state::State&)>;

}  // namespace skep::loop
