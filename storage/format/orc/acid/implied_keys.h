#pragma once

#include <cstddef>
#include <optional>

#include "storage/format/orc/acid/acid_run.h"
#include "storage/format/orc/tail.h"

namespace skep::orc {

// The system columns of a stripe of an ACID file, if statistics prove that they are one run of
// inserts. That takes a file that Skep wrote, because the row ids of others may repeat or fall.
std::optional<AcidRun> ImpliedKeys(const Tail& tail, size_t stripe);

}  // namespace skep::orc
