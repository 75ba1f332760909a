#pragma once

#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "server/thrift/filter/condition.h"
#include "storage/model/hive_type.h"

namespace skep::thrift::filter {

// The meaning of a serialized Hive expression: AND, OR, NOT, IS [NOT] NULL, IN, BETWEEN and the
// comparisons of a column with a constant. The default partition is NULL.
// Errors: kNotSupported for all else, including casts, NULL constants, and a constant that Hive
// would have to round or parse to compare it.
absl::StatusOr<Condition> DecodeCondition(std::string_view bytes,
                                          const std::vector<Column>& columns);

}  // namespace skep::thrift::filter
