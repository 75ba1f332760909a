#pragma once

#include <string>
#include <vector>

#include <absl/status/status.h>

#include "client/sql/statements/context.h"

namespace skep::sql {

// The temporary tables that hold what the inserts of one statement share. DuckDB spills them to
// disk at its memory limit. They are dropped with this object.
class SharedRows {
 public:
  explicit SharedRows(Context& context) : context_(context) {}
  ~SharedRows();
  SharedRows(const SharedRows&) = delete;
  SharedRows& operator=(const SharedRows&) = delete;

  // Creates an empty table, and plans the query that fills it. See TranslateOptions::store.
  absl::Status Add(const Translator& translator, const Relation& relation, const std::string& name);
  // Runs the plans in their order, since one may read the table of an earlier one.
  absl::Status Fill();
  const std::vector<Plan>& plans() const { return plans_; }

 private:
  absl::Status Execute(const Plan& plan);

  Context& context_;
  std::vector<std::string> names_;
  std::vector<Plan> plans_;
};

}  // namespace skep::sql
