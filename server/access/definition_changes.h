#pragma once

#include <map>
#include <optional>
#include <string>

#include <google/protobuf/message.h>

#include "server/state/state.h"

namespace skep::access {

// What a call does to the definitions of the tables or the database that it alters.
class DefinitionChanges {
 public:
  // Before the call runs.
  DefinitionChanges(const google::protobuf::Message& request, const state::State& state);

  // "sales.orders column note: none -> 'string'; sales.orders property owner: 'ann' -> 'bob'".
  // Values that look like secrets are hidden. Later calls return the first answer.
  const std::string& Describe(const state::State& state);

  using Parts = std::map<std::string, std::string>;  // "column note" is "string"

 private:
  std::map<TableId, Parts> tables_;
  std::map<std::string, Parts> databases_;
  std::optional<std::string> text_;
};

}  // namespace skep::access
