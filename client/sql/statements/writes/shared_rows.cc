#include "client/sql/statements/writes/shared_rows.h"

#include <utility>

#include <fmt/format.h>

#include "client/sql/statements/execution.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {

SharedRows::~SharedRows() {
  // A table that stays, after an interrupt, is replaced by the next one of its name.
  for (const std::string& name : names_) Execute({"DROP TABLE " + name}).IgnoreError();
}

absl::Status SharedRows::Add(const Translator& translator,
                             const Relation& relation,
                             const std::string& name) {
  SKEP_ASSIGN_OR_RETURN(Plan plan, Prepare(context_, translator, relation));
  std::vector<std::string> columns;
  for (const Column& column : std::exchange(plan.columns, {}))
    columns.push_back(fmt::format("c{} {}", columns.size(), TypeSql(column.type)));
  SKEP_RETURN_IF_ERROR(Execute(
      {fmt::format("CREATE OR REPLACE TEMPORARY TABLE {} ({})", name, JoinText(columns, ", "))}));
  names_.push_back(name);
  plan.sql = fmt::format("INSERT INTO {} {}", name, plan.sql);
  plans_.push_back(std::move(plan));
  return absl::OkStatus();
}

absl::Status SharedRows::Fill() {
  for (const Plan& plan : plans_) SKEP_RETURN_IF_ERROR(Execute(plan));
  return absl::OkStatus();
}

absl::Status SharedRows::Execute(const Plan& plan) {
  return context_.engine.FirstRow(plan).status();
}

}  // namespace skep::sql
