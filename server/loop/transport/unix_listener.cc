#include "server/loop/transport/unix_listener.h"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "storage/base/log.h"
#include "storage/base/thread_executor.h"
#include "storage/model/errors.h"

namespace skep::loop {
namespace {

constexpr int kAcceptRetryMillis = 100;

// Calls getpwuid_r or getgrgid_r with a buffer that grows until the entry fits.
template <class Id, class Entry>
bool LookUpEntry(int (*lookup)(Id, Entry*, char*, size_t, Entry**),
                 Id id,
                 Entry* entry,
                 std::string* buffer) {
  Entry* found = nullptr;
  buffer->resize(4096);
  while (lookup(id, entry, buffer->data(), buffer->size(), &found) == ERANGE)
    buffer->resize(2 * buffer->size());
  return found != nullptr;
}

UnixUser LookUpUser(uid_t uid) {
  passwd account{};
  std::string buffer;
  if (!LookUpEntry(::getpwuid_r, uid, &account, &buffer))
    return {.uid = uid, .name = fmt::format("uid-{}", uid)};
  UnixUser user{.uid = uid, .name = account.pw_name};
  std::vector<gid_t> gids;
  for (int count = 32; std::ssize(gids) != count;) {
    gids.resize(count);
    ::getgrouplist(user.name.c_str(), account.pw_gid, gids.data(), &count);
  }
  for (const gid_t gid : gids) {
    group entry{};
    if (LookUpEntry(::getgrgid_r, gid, &entry, &buffer)) user.groups.emplace_back(entry.gr_name);
  }
  return user;
}

}  // namespace

absl::Status UnixListener::Listen(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX};
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  fs::UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (socket.get() < 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::listen(socket.get(), SOMAXCONN) != 0) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     fmt::format("cannot listen on unix:{}: {}; change server.listen",
                                 path,
                                 std::generic_category().message(errno)),
                     {{"endpoint", "unix:" + path}});
  }
  sockets_.push_back(std::move(socket));
  return absl::OkStatus();
}

void UnixListener::Start(std::function<void(int)> adopt) {
  thread_ = std::thread([this, adopt = std::move(adopt)] {
    SetThreadName("skep-accept");
    AcceptConnections(adopt);
  });
}

void UnixListener::Stop() {
  for (const fs::UniqueFd& socket : sockets_) ::shutdown(socket.get(), SHUT_RDWR);
  if (thread_.joinable()) thread_.join();
  sockets_.clear();
}

void UnixListener::AcceptConnections(const std::function<void(int)>& adopt) {
  std::vector<pollfd> polled;
  polled.reserve(sockets_.size());
  for (const fs::UniqueFd& socket : sockets_) polled.push_back({socket.get(), POLLIN, 0});
  while (true) {
    if (::poll(polled.data(), polled.size(), -1) < 0) continue;
    for (const pollfd& socket : polled) {
      if ((socket.revents & POLLHUP) != 0) return;
      if (socket.revents == 0) continue;
      if (const int fd = Accept(socket.fd); fd >= 0) {
        adopt(fd);
      } else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
        Log(LogLevel::kWarn,
            "daemon.accept_failed",
            {{"error", std::generic_category().message(errno)}});
        ::poll(nullptr, 0, kAcceptRetryMillis);
      }
    }
  }
}

int UnixListener::Accept(int socket) {
  fs::UniqueFd fd(::accept4(socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (fd.get() < 0 || ::getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return -1;
  auto user = std::make_shared<const UnixUser>(LookUpUser(peer.uid));
  const absl::MutexLock lock(&mutex_);
  while (users_.contains(fd.get()) && users_[fd.get()]->uid != peer.uid) {
    fd = fs::UniqueFd(::fcntl(fd.get(), F_DUPFD_CLOEXEC, fd.get() + 1));
    if (fd.get() < 0) return -1;
  }
  users_[fd.get()] = std::move(user);
  return fd.Release();
}

std::shared_ptr<const UnixUser> UnixListener::UserOf(int64_t fd) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = users_.find(fd);
  return found == users_.end() ? nullptr : found->second;
}

}  // namespace skep::loop
