#pragma once

// Text for the CompactionBytes message of a reply. Each result is empty while `total` is 0.

#include <string>

#include "proto/skep/v1/compaction.pb.h"

namespace skep::cli {

// "42%"
std::string PercentDone(const v1::CompactionBytes& bytes);

// ", 1.5 MB copied, 20 KB rewritten"
std::string BytesClause(const v1::CompactionBytes& bytes);

}  // namespace skep::cli
