#include "server/daemon/local/local_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <thread>
#include <vector>

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "server/daemon/exit_codes.h"
#include "server/daemon/local/local_directory.h"
#include "storage/base/clock.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/fs/unique_fd.h"
#include "storage/model/errors.h"

namespace skep::daemon {
namespace {

using namespace std::chrono_literals;

bool TryLock(const fs::UniqueFd& file) { return ::flock(file.get(), LOCK_EX | LOCK_NB) == 0; }

bool IsRemoved(const fs::UniqueFd& file) {
  struct stat info{};
  return ::fstat(file.get(), &info) != 0 || info.st_nlink == 0;
}

fs::UniqueFd OpenLock(const std::string& path, int flags = 0) {
  return fs::UniqueFd(::open(path.c_str(), O_RDWR | O_CLOEXEC | flags, 0600));
}

class LocalProcess {
 public:
  explicit LocalProcess(LocalDirectory directory) : directory_(std::move(directory)) {}

  absl::Status Open() {
    users_ = OpenLock(directory_.File("users.lock"), O_CREAT);
    SKEP_ASSIGN_OR_RETURN(socket_, directory_.SocketPath());
    ::flock(users_.get(), LOCK_SH);
    SKEP_RETURN_IF_ERROR(AwaitDaemon());
    SKEP_RETURN_IF_ERROR(directory_.CheckNotMovedInUse());
    fmt::print("unix:{}\n", socket_);
    std::fflush(stdout);
    return absl::OkStatus();
  }

  // Starts the daemon again if it ends, as when memory is short.
  void AwaitClient() {
    bool restarts = true;
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 100) <= 0;) {
      while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
      if (IsRemoved(users_)) return;
      if (restarts && TryLock(OpenLock(directory_.File("daemon.lock"))))
        restarts = AwaitDaemon().ok();
    }
  }

  void Close() {
    if (users_.is_open() && !IsRemoved(users_)) {
      users_.Reset();
      while (IsUnusedButRunning()) SystemClock().SleepFor(2ms);
    }
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    directory_.RemovePrivateCopy();
  }

 private:
  absl::Status AwaitDaemon() {
    const auto deadline = SystemClock().MonoNow() + 2min;
    for (bool started = false; !IsListening(); SystemClock().SleepFor(2ms)) {
      if (const fs::UniqueFd lock = OpenLock(directory_.File("daemon.lock"), O_CREAT);
          TryLock(lock)) {
        if (std::exchange(started, true)) return FailedStart();
        SKEP_RETURN_IF_ERROR(directory_.PrepareStart("unix:" + socket_));
        SKEP_RETURN_IF_ERROR(StartDaemon(lock));
      }
      if (SystemClock().MonoNow() < deadline) continue;
      SKEP_RETURN_IF_ERROR(directory_.CheckNotMovedInUse());
      return absl::UnavailableError(fmt::format(
          "the daemon of {} does not answer; see {}, or close the warehouse on other hosts",
          directory_.root(),
          directory_.File("skepd.log")));
    }
    return absl::OkStatus();
  }

  bool IsListening() const {
    const fs::UniqueFd probe(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    socket_.copy(address.sun_path, sizeof(address.sun_path) - 1);
    return ::connect(probe.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  }

  // The daemon inherits the lock as its standard input.
  absl::Status StartDaemon(const fs::UniqueFd& lock) const {
    std::error_code error;
    const std::string log = directory_.File("skepd.log");
    std::filesystem::rename(log, log + ".old", error);
    std::vector<std::string> words = {std::filesystem::read_symlink("/proc/self/exe", error),
                                      "--users-lock",
                                      directory_.File("users.lock"),
                                      "--config",
                                      directory_.File("skepd.toml")};
    if (directory_.is_read_only()) words.insert(words.begin() + 1, "--read-only");
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    std::vector<char*> variables;  // those left out are meant for another daemon, or for the client
    for (char** one = environ; *one != nullptr; ++one) {
      const std::string_view text = *one;
      if (!text.starts_with("SKEP_") && !text.starts_with("NOTIFY_SOCKET"))
        variables.push_back(*one);
    }
    variables.push_back(nullptr);
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, lock.get(), STDIN_FILENO);
    posix_spawn_file_actions_addopen(
        &files, STDOUT_FILENO, log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0640);
    posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
    const int failure =
        posix_spawn(nullptr, arguments[0], &files, nullptr, arguments.data(), variables.data());
    posix_spawn_file_actions_destroy(&files);
    return absl::ErrnoToStatus(failure, "cannot start " + words[0]);
  }

  absl::Status FailedStart() const {
    fs::PosixFileSystem disk;
    const std::string log = directory_.File("skepd.log");
    const std::string text = fs::ReadSmallFile(disk, log, 1 << 20).value_or("");
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    if (lines.size() > 4) lines.erase(lines.begin(), lines.end() - 4);
    return absl::InternalError(
        fmt::format("the daemon of {} did not start. {} ends with:\n{}",
                    directory_.root(),
                    log,
                    absl::StrReplaceAll(JoinText(lines, "\n"),
                                        {{"run skepd --check-config", "open it again"}})));
  }

  bool IsUnusedButRunning() const {
    const fs::UniqueFd users = OpenLock(directory_.File("users.lock"));
    const fs::UniqueFd daemon = OpenLock(directory_.File("daemon.lock"));
    if (!daemon.is_open()) return false;
    if (TryLock(users)) return !TryLock(daemon);
    if (::flock(users.get(), LOCK_SH | LOCK_NB) == 0) return false;  // it has other users
    SystemClock().SleepFor(2ms);
    return users.is_open();  // the daemon has the lock, or another user that is closing
  }

  LocalDirectory directory_;
  fs::UniqueFd users_;
  std::string socket_;
};

}  // namespace

int RunLocalProcess(const std::string& directory) {
  constexpr int kInheritedFiles = 1024;
  for (int file = STDERR_FILENO + 1; file < kInheritedFiles; ++file) ::close(file);
  std::signal(SIGPIPE, SIG_IGN);
  ConfigureLogging({.level = LogLevel::kError}).IgnoreError();
  ::setsid();  // Ctrl-C is for the client
  absl::StatusOr<LocalDirectory> opened = LocalDirectory::Open(directory);
  absl::Status status = opened.status();
  if (opened.ok()) {
    std::error_code ignored;
    std::filesystem::current_path("/", ignored);
    LocalProcess process(*std::move(opened));
    status = process.Open();
    if (status.ok()) process.AwaitClient();
    process.Close();
  }
  if (status.ok()) return kExitOk;
  std::fputs((MessageOf(status) + "\n").c_str(), stdout);
  if (ReasonOf(status) == ErrorReason::kInvalidRequest) return kExitUsage;
  return absl::IsUnavailable(status) ? kExitUnavailable : kExitIo;
}

void StopWhenUnused(const std::string& users_lock) {
  std::thread([users_lock] {
    fs::UniqueFd users = OpenLock(users_lock);
    while (!IsRemoved(users) && !TryLock(users)) SystemClock().SleepFor(20ms);
    // A clean stop would write to a new directory of that name.
    ::kill(::getpid(), IsRemoved(users) ? SIGKILL : SIGTERM);
    users.Release();  // new users wait until the process has ended
  }).detach();
}

}  // namespace skep::daemon
