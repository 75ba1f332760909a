#pragma once

// Matching the columns of a transactional table by name instead of by position, or the reverse,
// must not change what its files mean.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/rpc/methods/root_methods.h"

namespace skep::rpc {

// Removes `skep.column.matching.force`, which is never stored. Returns whether it was true.
bool TakeForcedMatching(Properties& set);

bool ChangesMatching(const TableRow* table,
                     const Properties& set,
                     const std::vector<std::string>& unset);

// Takes over a call for which ChangesMatching holds. Reads the footer of each file, and then runs
// `command` unless a column would lose its values or get those of another.
absl::Status RunIfFilesMatch(const Dependencies& dependencies,
                             Context& context,
                             const TableName& table,
                             const Properties& set,
                             const std::vector<std::string>& unset,
                             StateCommand command,
                             std::function<void(Ticket&)> reply);

// Runs `change`, which applies the properties and fills the response, after that check if it
// needs one.
template <class Response, class Change>
absl::Status ChangeProperties(const Dependencies& dependencies,
                              Context& context,
                              const TableName& table,
                              Properties set,
                              const std::vector<std::string>& unset,
                              Change change,
                              Response* response) {
  if (TakeForcedMatching(set) ||
      !ChangesMatching(context.state.catalog().FindTable(table), set, unset))
    return change(context.state, context.now, context.unit, set, response);
  const auto later = std::make_shared<Response>();
  return RunIfFilesMatch(
      dependencies,
      context,
      table,
      set,
      unset,
      [=](state::State& state, state::Now now, state::Unit& unit) mutable {
        return change(state, now, unit, set, later.get());
      },
      [later](Ticket& ticket) { ticket.Reply(*later); });
}

}  // namespace skep::rpc
