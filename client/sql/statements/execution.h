#pragma once

// Runs translated queries in the statement's transaction.

#include <cstdint>
#include <vector>

#include "client/sql/statements/context.h"
#include "client/sql/statements/writes/table_output.h"

namespace skep::sql {

// Makes the plan, and lists the files of its scans.
absl::StatusOr<Plan> Prepare(Context& context,
                             const Translator& translator,
                             const Relation& relation);

absl::Status SendRows(Context& context, const Plan& plan);

// Inserts the result, whose columns are the table's, and finishes the output. Returns the number of
// rows. See TableOutput::Finish for `before_move`.
absl::StatusOr<int64_t> WriteRows(Context& context,
                                  const Plan& plan,
                                  TableOutput& output,
                                  const std::function<absl::Status()>& before_move = {});

// Applies the result of Translator::TranslateChange. Returns the number of rows of each action.
absl::StatusOr<std::vector<int64_t>> ChangeRows(Context& context,
                                                const Plan& plan,
                                                const Change& change);

}  // namespace skep::sql
