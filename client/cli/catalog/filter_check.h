#pragma once

#include <string>

#include "client/cli/context.h"

namespace skep::cli {

// For a listing that is empty: warns if its filter, DB[.TABLE[/PARTITION]], names a database,
// table or partition column that does not exist.
void WarnIfUnknown(Run& run, const std::string& filter);

}  // namespace skep::cli
