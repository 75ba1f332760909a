#include "server/duties/abandoned_work.h"

#include <optional>
#include <vector>

#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/compact/clean.h"

namespace skep::duties {

bool RemoveAbandonedWork(fs::FileSystem& fs,
                         const std::string& dir,
                         const TxnSnapshot& txns,
                         TxnId spared) {
  const absl::StatusOr<std::vector<fs::DirEntry>> entries = fs.List(dir);
  if (!entries.ok()) return absl::IsNotFound(entries.status());
  std::vector<TxnId> ended;
  bool running = false;
  for (const fs::DirEntry& entry : *entries) {
    const std::optional<TxnId> txn = acid::ParseCompactorTempDirName(entry.name);
    if (txn && (*txn != spared || spared.is_none()) && txn->value() <= txns.ids->high &&
        !txns.ids->IsOpen(txn->value())) {
      ended.push_back(*txn);
    } else {
      running |= txn.has_value();
    }
  }
  if (ended.empty()) return !running;
  const absl::StatusOr<compact::SweepReport> swept = compact::SweepTemporary(fs, dir, ended);
  if (!swept.ok()) return false;
  for (const std::string& name : swept->removed) {
    Log(LogLevel::kInfo,
        "clean.delete",
        {{"path", fs::JoinPath(dir, name)}, {"because", "left over"}});
  }
  return !running && swept->failed.empty();
}

}  // namespace skep::duties
