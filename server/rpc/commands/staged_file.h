#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/table.h"

#include "proto/skep/v1/engine_service.pb.h"

namespace skep::wire {

// The name of the file's partition. Errors: kInvalidRequest.
absl::StatusOr<std::string> PartitionOf(const v1::StagedFile& file,
                                        const std::vector<Column>& keys);

}  // namespace skep::wire
