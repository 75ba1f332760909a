#include "storage/meta/reserved_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "storage/base/log.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

// How often a full disk is looked at again.
constexpr std::chrono::milliseconds kPause{5};
// The shortest segment of the log, and what a filesystem needs to describe it.
constexpr int64_t kPiece = (256 + 16) << 10;

class FileReserveImpl final : public DiskReserve {
 public:
  FileReserveImpl(std::string path, int64_t bytes) : path_(std::move(path)), bytes_(bytes) {
    struct stat left {};
    if (::lstat(path_.c_str(), &left) == 0 && S_ISREG(left.st_mode)) held_ = left.st_size;
  }
  ~FileReserveImpl() override { ShrinkTo(0); }

  bool Take() override {
    const int fd = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return false;
    // A filesystem that cannot set room aside has no reserve: then a full disk is found as before.
    const int error = ::posix_fallocate(fd, 0, bytes_);
    ::close(fd);
    ShrinkTo(error == 0 ? bytes_ : held_);
    return error == 0 || error == EOPNOTSUPP || error == EINVAL;
  }
  bool GiveBack() override {
    if (held_ == 0) return false;
    ShrinkTo(std::max<int64_t>(0, held_ - kPiece));
    return true;
  }

 private:
  void ShrinkTo(int64_t bytes) {
    held_ = bytes > 0 && ::truncate(path_.c_str(), bytes) == 0 ? bytes : 0;
    if (held_ == 0) ::unlink(path_.c_str());
  }

  const std::string path_;
  const int64_t bytes_;
  int64_t held_ = 0;
};

}  // namespace

std::unique_ptr<DiskReserve> FileReserve(const std::string& store_path, int64_t bytes) {
  return std::make_unique<FileReserveImpl>(store_path + "-reserve", bytes);
}

ReservedStore::ReservedStore(std::unique_ptr<MetaStore> store,
                             std::unique_ptr<DiskReserve> reserve,
                             Clock& clock)
    : store_(std::move(store)),
      reserve_(std::move(reserve)),
      clock_(clock),
      held_(reserve_->Take()),
      tried_(clock.MonoNow()) {
  if (!held_)
    Log(LogLevel::kWarn,
        "store.no_reserve",
        {{"message", "disk full: rejecting new transactions; free space, or lower store.reserve"}});
}

absl::Status ReservedStore::Append(const Effects& effects) {
  absl::Status status = store_->Append(effects);
  while (ReasonOf(status) == ErrorReason::kStoreFull && reserve_->GiveBack()) {
    if (std::exchange(held_, false)) {
      Log(LogLevel::kWarn,
          "store.full",
          {{"message", "disk full: rejecting new transactions; commits and aborts continue"}});
    }
    tried_ = clock_.MonoNow();
    status = store_->Append(effects);
  }
  return status;
}

bool ReservedStore::HasRoom() {
  if (held_) return true;
  const MonoTime now = clock_.MonoNow();
  if (now - tried_ < kPause) return false;
  tried_ = now;
  held_ = reserve_->Take();
  if (held_) Log(LogLevel::kInfo, "store.has_room", {});
  return held_;
}

}  // namespace skep::meta
