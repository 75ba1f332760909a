#pragma once

// What an ORC file says of itself: the object that `skepctl orc --json` prints. It may only grow.

#include <cstdint>

#include <absl/status/status.h>

#include "client/cli/output/reply.h"
#include "storage/fs/file_system.h"

namespace skep::cli {

struct OrcFacts {
  Json json;
  // The first error that was met; what could be read beside it is in `json`, the error as well:
  // under "error" of the file or of its stripe.
  absl::Status error;
};

// Looks at the first `length` bytes of the file: its tail and the footer of each stripe.
OrcFacts LookAtOrcFile(const fs::RandomAccessFile& file, int64_t length);

}  // namespace skep::cli
