#pragma once

#include <optional>
#include <string>

#include "server/state/state.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Whether the renaming of a directory took place. Unset if the storage does not tell.
std::optional<bool> WasMoved(fs::FileSystem& fs, const std::string& from, const std::string& to);

// Finishes the moves that the daemon's last run left open. Call before the server listens.
void FinishMovesAtStart(fs::FileSystem& fs, state::State& state, state::Unit& unit);

}  // namespace skep::duties
