#include "server/daemon/notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>

#include "storage/base/environment.h"
#include "storage/base/text.h"

namespace skep::daemon {
namespace {

// The protocol of sd_notify(3), which systemd keeps stable so that services need not link to it.
void NotifyServiceManager(const std::string& message) {
  const std::string path = FirstVariable({"NOTIFY_SOCKET"});
  sockaddr_un address{.sun_family = AF_UNIX};
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  path.copy(address.sun_path, path.size());
  if (path[0] == '@') address.sun_path[0] = '\0';  // an abstract name
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const socklen_t size = offsetof(sockaddr_un, sun_path) + path.size();
  ::sendto(fd, message.data(), message.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&address), size);
  ::close(fd);
}

}  // namespace

void Notifier::Ready(const std::string& status) { NotifyServiceManager("READY=1\nSTATUS=" + status); }

void Notifier::Status(const std::string& status) { NotifyServiceManager("STATUS=" + status); }

void Notifier::Stopping() { NotifyServiceManager("STOPPING=1\nSTATUS=draining"); }

void Notifier::Watchdog() { NotifyServiceManager("WATCHDOG=1"); }

std::optional<std::chrono::microseconds> Notifier::WatchdogInterval() {
  const std::string process = FirstVariable({"WATCHDOG_PID"});
  const int64_t microseconds = ParseInt64(FirstVariable({"WATCHDOG_USEC"})).value_or(0);
  if (microseconds <= 0 || (!process.empty() && ParseInt64(process) != ::getpid())) return std::nullopt;
  return std::chrono::microseconds(microseconds / 2);
}

}  // namespace skep::daemon
