#pragma once

// The scan of an existing table, as the command that registers it.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/state/catalog/catalog.h"
#include "server/state/commands.h"
#include "storage/table/inspect/existing_table.h"

namespace skep::duties {

using table::GivenDefinition;
using table::RegisterScanRequest;

struct RegisterScanResult {
  state::RegisterTable command;    // without its request key
  std::vector<std::string> notes;  // what was assumed, one sentence each
};

// Errors: those of table::ScanExistingTable.
absl::StatusOr<RegisterScanResult> ScanForRegister(fs::FileSystem& fs,
                                                   const RegisterScanRequest& request);

}  // namespace skep::duties
