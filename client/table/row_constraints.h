#pragma once

// The NOT NULL, DEFAULT and CHECK constraints that every writer enforces.

#include <memory>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "client/session/transaction_core.h"
#include "storage/format/data_format.h"

namespace skep::client {

// Computes the expressions of one table's constraints. Thread-compatible.
class ConstraintEvaluator {
 public:
  virtual ~ConstraintEvaluator() = default;

  // One row with one column, of the type of the constraint's.
  virtual absl::StatusOr<format::BatchPtr> DefaultValue(const TableConstraint& constraint) = 0;
  // The first row for which the CHECK is false. `rows` has all columns, partition columns last.
  virtual absl::StatusOr<std::optional<int64_t>> FindViolation(const TableConstraint& constraint,
                                                               const format::BatchPtr& rows) = 0;
};

bool IsEnforced(const TableConstraint& constraint);

// Thread-compatible.
class RowConstraints {
 public:
  RowConstraints(std::shared_ptr<TransactionCore> core, TableInfo table);

  bool empty() const { return table_.constraints.empty(); }

  // `rows` is `given` in the vocabulary. Fills the columns that `given` lacks.
  absl::StatusOr<format::BatchPtr> WithDefaults(const arrow::RecordBatch& given,
                                                format::BatchPtr rows);
  // `rows` has the table's columns, followed by its partition columns unless `partition` is given.
  // Errors: kValueOutOfRange with the constraint and the row.
  absl::Status Check(format::BatchPtr rows, const std::string& partition = "");

 private:
  absl::StatusOr<ConstraintEvaluator*> Evaluator();
  absl::Status Violation(const TableConstraint& constraint,
                         const arrow::RecordBatch& rows,
                         int64_t row) const;

  std::shared_ptr<TransactionCore> core_;
  TableInfo table_;  // with only the constraints that are enforced
  std::unique_ptr<ConstraintEvaluator> evaluator_;
};

}  // namespace skep::client
