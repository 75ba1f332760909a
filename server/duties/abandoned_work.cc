#include "server/duties/abandoned_work.h"

#include <optional>
#include <vector>

#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/compact/clean.h"

namespace skep::duties {

void RemoveAbandonedWork(fs::FileSystem& fs, const std::string& dir, const TxnSnapshot& txns) {
  const absl::StatusOr<std::vector<fs::DirEntry>> entries = fs.List(dir);
  if (!entries.ok()) return;
  std::vector<TxnId> ended;
  for (const fs::DirEntry& entry : *entries) {
    const std::optional<TxnId> txn = acid::ParseCompactorTempDirName(entry.name);
    if (txn && txn->value() <= txns.ids.high && !txns.ids.IsOpen(txn->value())) {
      ended.push_back(*txn);
    }
  }
  if (ended.empty()) return;
  const absl::StatusOr<compact::SweepReport> swept = compact::SweepTemporary(fs, dir, ended);
  if (!swept.ok()) return;
  for (const std::string& name : swept->removed) {
    Log(LogLevel::kInfo,
        "clean.delete",
        {{"path", fs::JoinPath(dir, name)}, {"because", "left over"}});
  }
}

}  // namespace skep::duties
