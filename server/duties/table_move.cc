#include "server/duties/table_move.h"

#include "server/state/locations/locations.h"
#include "storage/base/log.h"

namespace skep::duties {

std::optional<bool> WasMoved(fs::FileSystem& fs, const std::string& from, const std::string& to) {
  const absl::Status source = fs.Stat(from).status();
  if (source.ok()) return false;
  if (absl::IsNotFound(source) && fs.Stat(to).ok()) return true;
  return std::nullopt;
}

void FinishMovesAtStart(fs::FileSystem& fs, state::State& state, state::Unit& unit) {
  for (const TableRow& table : state.locations().MovingTables()) {
    if (const std::optional<bool> moved = WasMoved(fs, table.location, table.moving_to)) {
      if (!*moved && fs.Stat(table.moving_to).ok()) {
        Log(LogLevel::kWarn,
            "table.move_left_files",
            {{"table", table.name.ToString()},
             {"path", table.moving_to},
             {"note", "check that the table reads, then remove this copy"}});
      }
      state.locations().FinishMove(table.id, *moved, unit);
    } else {
      Log(LogLevel::kError,
          "table.move_undecided",
          {{"table", table.name.ToString()}, {"from", table.location}, {"to", table.moving_to}});
    }
  }
}

}  // namespace skep::duties
