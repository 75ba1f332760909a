#include "server/loop/transport/listener.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <netinet/tcp.h>

#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/thread_executor.h"
#include "storage/model/errors.h"

namespace skep::loop {
namespace {

constexpr int kAcceptRetryMillis = 100;

// Returns 0 or an errno. Sets a port of 0 in `address` to the one that was chosen.
int AddSocket(sockaddr* address, socklen_t size, std::vector<fs::UniqueFd>& sockets) {
  fs::UniqueFd socket(::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.is_open()) return errno;
  const auto set = [&](int level, int option, int value) {
    ::setsockopt(socket.get(), level, option, &value, sizeof(value));
  };
  if (address->sa_family == AF_UNIX) {
    ::fchmod(socket.get(), 0660);
  } else {
    set(SOL_SOCKET, SO_REUSEADDR, 1);
    set(IPPROTO_TCP, TCP_NODELAY, 1);  // connections inherit it
    set(IPPROTO_IPV6, IPV6_V6ONLY, 0);
  }
  if (::bind(socket.get(), address, size) != 0 || ::listen(socket.get(), SOMAXCONN) != 0 ||
      ::getsockname(socket.get(), address, &size) != 0)
    return errno;
  sockets.push_back(std::move(socket));
  return 0;
}

// Listens on each address of `host` that this host has, and sets `port`. Returns 0 or an errno.
int AddPort(const std::string& host, int& port, std::vector<fs::UniqueFd>& sockets) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return EADDRNOTAVAIL;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> found(first, ::freeaddrinfo);
  std::set<std::string> tried;
  const size_t before = sockets.size();
  int error = 0;
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    if (!tried.emplace(reinterpret_cast<const char*>(one->ai_addr), one->ai_addrlen).second)
      continue;
    // Both families have the port in this place.
    in_port_t& bound = reinterpret_cast<sockaddr_in*>(one->ai_addr)->sin_port;
    bound = htons(port);
    error = AddSocket(one->ai_addr, one->ai_addrlen, sockets);
    if (error == EADDRINUSE) return error;
    port = ntohs(bound);
  }
  return sockets.size() > before ? 0 : error;
}

}  // namespace

absl::StatusOr<std::string> Listener::Listen(const std::string& endpoint,
                                             const std::string& setting) {
  int error = 0;
  if (endpoint.starts_with("unix:")) {
    sockaddr_un address{.sun_family = AF_UNIX};
    endpoint.copy(address.sun_path, sizeof(address.sun_path) - 1, endpoint.find(':') + 1);
    error = AddSocket(reinterpret_cast<sockaddr*>(&address), sizeof(address), sockets_);
    if (error == 0) {
      paths_.emplace_back(address.sun_path);
      return endpoint;
    }
  } else {
    auto [host, port] = SplitAddress(endpoint);
    // As in gRPC, either wildcard stands for both families, where the host has IPv6.
    const bool is_wildcard = host == "0.0.0.0" || host == "::";
    error = AddPort(is_wildcard ? "::" : host, port, sockets_);
    if (is_wildcard && error != 0) error = AddPort("0.0.0.0", port, sockets_);
    if (error == 0) return WithPort(endpoint, port);
  }
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("cannot listen on {}: {}; change {}",
                               endpoint,
                               error == EADDRNOTAVAIL ? "it is not an address of this host"
                                                      : std::generic_category().message(error),
                               setting),
                   {{"endpoint", endpoint}});
}

void Listener::Start(std::function<void(fs::UniqueFd)> adopt) {
  if (sockets_.empty()) return;
  thread_ = std::thread([this, adopt = std::move(adopt)] {
    SetThreadName("skep-accept");
    AcceptConnections(adopt);
  });
}

void Listener::Stop() {
  for (const fs::UniqueFd& socket : sockets_) ::shutdown(socket.get(), SHUT_RDWR);
  if (thread_.joinable()) thread_.join();
  sockets_.clear();
  for (const std::string& path : std::exchange(paths_, {})) ::unlink(path.c_str());
}

void Listener::AcceptConnections(const std::function<void(fs::UniqueFd)>& adopt) {
  std::vector<pollfd> polled;
  polled.reserve(sockets_.size());
  for (const fs::UniqueFd& socket : sockets_) polled.push_back({socket.get(), POLLIN, 0});
  while (true) {
    if (::poll(polled.data(), polled.size(), -1) < 0) continue;
    for (const pollfd& socket : polled) {
      if ((socket.revents & POLLHUP) != 0) return;
      if (socket.revents == 0) continue;
      fs::UniqueFd fd(::accept4(socket.fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
      if (fd.is_open()) {
        adopt(std::move(fd));
      } else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED && errno != EINVAL) {
        Log(LogLevel::kWarn,
            "daemon.accept_failed",
            {{"error", std::generic_category().message(errno)}});
        ::poll(nullptr, 0, kAcceptRetryMillis);
      }
    }
  }
}

}  // namespace skep::loop
