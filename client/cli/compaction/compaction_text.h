#pragma once

// Text for the CompactionBytes message of a reply. Each result is empty while `total` is 0.

#include <string>

#include "storage/base/clock.h"

#include "proto/skep/v1/compaction.pb.h"

namespace skep::cli {

// "42%"
std::string PercentDone(const v1::CompactionBytes& bytes);

// "42%, 3m left" for one that is past its slow first tenth, and otherwise as PercentDone.
std::string PercentAndTimeLeft(const v1::Compaction& compaction, Timestamp now);

// ", 1.5 MB copied, 20 KB rewritten"
std::string BytesClause(const v1::CompactionBytes& bytes);

}  // namespace skep::cli
