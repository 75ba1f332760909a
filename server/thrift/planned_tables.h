#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "server/state/state.h"

namespace skep::thrift {

// For CREATE TABLE AS, Hive gets a write id and a location and writes the files before it creates
// the table. These are the promises made to it, each valid while its transaction is open. Confined
// to the loop's thread.
class PlannedTables {
 public:
  struct Plan {
    TxnId txn;
    WriteId write_id;
    std::string location;
  };

  std::optional<Plan> Find(const state::State& state, const TableName& table) {
    std::erase_if(plans_, [&](const auto& entry) { return !state.OwnerOf(entry.second.txn); });
    const auto found = plans_.find(table);
    return found == plans_.end() ? std::nullopt : std::optional(found->second);
  }

  // Returns the plan that holds, which may be an earlier one.
  Plan Add(const state::State& state, const TableName& table, const Plan& plan) {
    if (auto earlier = Find(state, table)) return *std::move(earlier);
    return plans_[table] = plan;
  }

  void Erase(const TableName& table) { plans_.erase(table); }

 private:
  std::map<TableName, Plan> plans_;
};

}  // namespace skep::thrift
