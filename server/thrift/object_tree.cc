#include "server/thrift/object_tree.h"

#include <atomic>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/table/for_each.h"

namespace skep::thrift {
namespace {

constexpr int64_t kEntryWeight = 1 << 20;
constexpr size_t kParallelRequests = 32;

template <class Work>
absl::Status ForEachPath(const std::vector<std::string>& paths, const Work& work) {
  return table::RunOnThreads(
      kParallelRequests, paths.size(), [&](size_t i) { return work(paths[i]); });
}

}  // namespace

absl::StatusOr<ObjectTree> ObjectTree::List(fs::FileSystem& fs,
                                            const std::string& root,
                                            int64_t max_bytes) {
  std::atomic<int64_t> left = max_bytes;
  const auto weigh = [&](int64_t bytes) {
    return (left -= bytes) >= 0
               ? absl::OkStatus()
               : absl::ResourceExhaustedError("it is too large to copy; raise thrift.max_copy");
  };
  SKEP_RETURN_IF_ERROR(weigh(kEntryWeight));
  ObjectTree tree(fs);
  std::mutex mutex;
  for (std::vector<std::string> next = {""}; !next.empty();) {
    tree.directories_.push_back(std::exchange(next, {}));
    const auto list = [&](const std::string& path) -> absl::Status {
      SKEP_ASSIGN_OR_RETURN(const auto entries, fs.List(root + path));
      const std::lock_guard lock(mutex);
      for (const auto& [name, kind, size] : entries)
        (kind == fs::EntryKind::kDirectory ? next : tree.files_)
            .push_back(fmt::format("{}/{}", path, name));
      return weigh(std::ssize(entries) * kEntryWeight);
    };
    SKEP_RETURN_IF_ERROR(ForEachPath(tree.directories_.back(), list));
  }
  const auto stat = [&](const std::string& path) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs.Stat(root + path));
    return weigh(info.size);
  };
  SKEP_RETURN_IF_ERROR(ForEachPath(tree.files_, stat));
  return tree;
}

absl::Status ObjectTree::Copy(const std::string& from, const std::string& to) const {
  for (const std::vector<std::string>& level : directories_) {
    SKEP_RETURN_IF_ERROR(ForEachPath(
        level, [&](const std::string& path) { return fs_->CreateDirectories(to + path); }));
  }
  return ForEachPath(
      files_, [&](const std::string& path) { return fs_->CopyObject(from + path, to + path); });
}

absl::Status ObjectTree::Remove(const std::string& root) const {
  SKEP_RETURN_IF_ERROR(
      ForEachPath(files_, [&](const std::string& path) { return fs_->RemoveFile(root + path); }));
  for (auto level = directories_.rbegin(); level != directories_.rend(); ++level) {
    SKEP_RETURN_IF_ERROR(ForEachPath(
        *level, [&](const std::string& path) { return fs_->RemoveEmptyDirectory(root + path); }));
  }
  return absl::OkStatus();
}

}  // namespace skep::thrift
