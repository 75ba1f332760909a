#pragma once

// The properties by which a table asks to be kept sorted. They say what Skep works towards, and
// promise readers nothing.

#include <cstdint>
#include <optional>

#include <absl/status/statusor.h>

#include "storage/model/rows.h"

namespace skep {

inline constexpr char kClusterByProperty[] = "skep.cluster.by";  // as ParseRowOrder reads it
inline constexpr char kTargetFileSizeProperty[] = "skep.target.file.size";

// In bytes, for the files of a rebalance. A clustered table that gives none gets a single file, in
// which Trino can change rows. Unset if the table has neither property. Errors: kInvalidRequest.
absl::StatusOr<std::optional<int64_t>> TargetFileSizeOf(const Properties& properties);

// Errors: kNotSupported, saying why the table's rows cannot be put in another order.
absl::Status CheckMayRebalance(const TableRow& table);

// Whether the properties that name an order fit the table. Errors: kInvalidRequest, kNotSupported.
absl::Status CheckOrderProperties(const TableRow& table);

}  // namespace skep
