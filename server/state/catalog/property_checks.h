#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/properties/internal_keys.h"
#include "storage/model/rows.h"

namespace skep::state {

// For a table that is not external. Errors: kNotSupported for transactional=false;
// kOperationNotAllowed for EXTERNAL=TRUE.
absl::Status CheckNewManaged(const TableName& name, const Properties& properties);

// Whether the table would have another hash function with these properties.
bool ChangesBucketHash(const TableRow& table, const Properties& properties);

// For a change that has not looked at the files. Errors: kOperationNotAllowed if `changed` claims
// an order that they may lack, or another hash function for an external table.
absl::Status CheckLayoutHolds(const TableRow& table, const TableRow& changed);

// CheckOrderProperties for `changed`, unless `table` came with the same fault, as from Hive.
absl::Status CheckOrdersStillFit(const TableRow& table, const TableRow& changed);

// `table` after a change of its properties. `buckets_checked` says that its rows lie in the buckets
// of the new ones. Errors: kInvalidRequest for a bad value or too many bytes; kOperationNotAllowed
// if it would become another kind of object, or `by` may not change an internal property;
// kNotSupported for transactional=false.
absl::StatusOr<TableRow> WithProperties(const TableRow& table,
                                        const Properties& set,
                                        const std::vector<std::string>& unset,
                                        PropertyWriter by,
                                        bool buckets_checked = false);

}  // namespace skep::state
