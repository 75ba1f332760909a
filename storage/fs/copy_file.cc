#include "storage/fs/copy_file.h"

#include <algorithm>

#include "storage/base/status_macros.h"

namespace skep::fs {

absl::Status CopyFile(FileSystem& fs,
                      const std::string& from,
                      const std::string& to,
                      const std::function<absl::Status()>& poll) {
  constexpr int64_t kCopyBlockBytes = 64 << 20;
  SKEP_ASSIGN_OR_RETURN(const auto source, fs.OpenForRead(from));
  SKEP_ASSIGN_OR_RETURN(const auto copy, fs.Create(to));
  for (int64_t at = 0; at < source->size(); at += kCopyBlockBytes) {
    if (poll) SKEP_RETURN_IF_ERROR(poll());
    SKEP_RETURN_IF_ERROR(
        copy->AppendFrom(*source, at, std::min(kCopyBlockBytes, source->size() - at)));
  }
  return copy->Close();
}

}  // namespace skep::fs
