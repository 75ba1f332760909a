#pragma once

#include <string>

#include "client/cli/output/reply.h"

namespace skep::cli {

// The facts of an ORC file (orc_facts.h) for people: the file, its columns, then each stripe with
// its streams.
std::string OrcText(const Json& facts);

}  // namespace skep::cli
