#pragma once

// The newest position that this host has seen of a store in PostgreSQL. The file also says that the
// data directory has no store of its own.

#include <optional>
#include <string>

#include <absl/status/status.h>

#include "storage/meta/postgres/tables.h"

namespace skep::meta::postgres {

// Unset if there is no such file, or if a power failure has torn it.
std::optional<Position> ReadPositionFile(const std::string& store_path);
// Replaces the file atomically, without syncing it.
absl::Status WritePositionFile(const std::string& store_path, const Position& position);

}  // namespace skep::meta::postgres
