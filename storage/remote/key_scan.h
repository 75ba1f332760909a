#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <absl/status/status.h>

namespace skep::fs::remote {

// Returns whether to go on.
using KeyVisit = std::function<bool(std::string_view key)>;

// Visits the keys at any depth below `dir` that sort behind `after`. Both are relative to `dir`.
// Not every compatible server sorts them, or heeds `after`. UNIMPLEMENTED unless `dir` is on S3.
absl::Status ScanKeys(const std::string& dir, const std::string& after, const KeyVisit& visit);

}  // namespace skep::fs::remote
