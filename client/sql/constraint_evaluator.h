#pragma once

#include <memory>

#include <absl/status/statusor.h>

#include "client/table/row_constraints.h"

namespace skep::sql {

// A client::EvaluatorFactory: DEFAULT and CHECK for the writers of client/table.
absl::StatusOr<std::unique_ptr<client::ConstraintEvaluator>> OpenConstraintEvaluator(
    client::TransactionCore& core, const client::TableInfo& table);

}  // namespace skep::sql
