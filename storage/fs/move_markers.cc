#include "storage/fs/move_markers.h"

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::fs {

bool IsCopyOfMove(FileSystem& fs, const std::string& dir) {
  return fs.Stat(JoinPath(dir, kMoveClaimFile)).ok() || fs.Stat(JoinPath(dir, kMoveSealFile)).ok();
}

absl::Status CheckNoPartialMove(FileSystem& fs, const std::string& dir) {
  if (!fs.Stat(JoinPath(dir, kMoveClaimFile)).ok()) return absl::OkStatus();
  return MakeError(ErrorReason::kLocationNotAllowed,
                   Printable(dir) +
                       " is an unfinished copy by `skepctl move`; run that move again, or remove "
                       "the directory if its table was dropped",
                   {{"path", dir}});
}

}  // namespace skep::fs
