#include "server/loop/transport/identify.h"

#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include "storage/base/endpoint.h"
#include "storage/fs/unique_fd.h"

namespace skep::loop {
namespace {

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

std::shared_ptr<const UnixUser> LookUpUser(uid_t uid) {
  const auto user = std::make_shared<UnixUser>(UnixUser{
      .uid = uid, .name = fmt::format("uid-{}", uid), .is_owner = uid == 0 || uid == ::geteuid()});
  passwd account{};
  std::string buffer;
  if (!LookUpEntry(::getpwuid_r, uid, &account, &buffer)) return user;
  user->name = account.pw_name;
  if (user->is_owner) return user;
  std::vector<gid_t> gids;
  for (int count = 32; std::ssize(gids) != count;) {
    gids.resize(count);
    ::getgrouplist(user->name.c_str(), account.pw_gid, gids.data(), &count);
  }
  for (const gid_t gid : gids) user->groups[gid] = GroupName(gid);
  return user;
}

void CopyAddress(const sockaddr_storage& from, __be16* port, void* host) {
  if (from.ss_family == AF_INET) {
    const auto& address = reinterpret_cast<const sockaddr_in&>(from);
    *port = address.sin_port;
    std::memcpy(host, &address.sin_addr, sizeof(address.sin_addr));
  } else {
    const auto& address = reinterpret_cast<const sockaddr_in6&>(from);
    *port = address.sin6_port;
    std::memcpy(host, &address.sin6_addr, sizeof(address.sin6_addr));
  }
}

// Who has made the socket of this host that is connected from `remote` to `fd`; see sock_diag(7).
std::optional<uid_t> OwnerOfOtherEnd(int fd, const sockaddr_storage& remote) {
  sockaddr_storage local{};
  socklen_t size = sizeof(local);
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&local), &size) != 0) return std::nullopt;
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{{sizeof(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST},
            {static_cast<uint8_t>(remote.ss_family), IPPROTO_TCP}};
  inet_diag_sockid& id = request.body.id;
  CopyAddress(remote, &id.idiag_sport, id.idiag_src);
  CopyAddress(local, &id.idiag_dport, id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } reply{};
  const fs::UniqueFd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (::send(kernel.get(), &request, sizeof(request), 0) < 0 ||
      ::recv(kernel.get(), &reply, sizeof(reply), MSG_DONTWAIT) != sizeof(reply) ||
      reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return std::nullopt;
  // A socket that was closed has no inode, and is reported as root's. In place of one that is gone,
  // the kernel reports whoever listens on its port.
  if (reply.body.idiag_inode == 0 || reply.body.idiag_state == TCP_LISTEN) return std::nullopt;
  return reply.body.idiag_uid;
}

}  // namespace

Peer IdentifyPeer(int fd) {
  Peer peer;
  sockaddr_storage remote{};
  auto* const address = reinterpret_cast<sockaddr*>(&remote);
  socklen_t size = sizeof(remote);
  if (::getpeername(fd, address, &size) != 0) return peer;
  if (remote.ss_family == AF_UNIX) {
    peer.address = kUnixAddress;
    ucred credentials{};
    size = sizeof(credentials);
    if (::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &size) == 0)
      peer.unix_user = LookUpUser(credentials.uid);
    return peer;
  }
  std::array<char, NI_MAXHOST> host{};
  ::getnameinfo(address, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  peer.address = peer.host = HostOf(host.data());
  if (peer.host != kLoopback) return peer;
  if (const std::optional<uid_t> uid = OwnerOfOtherEnd(fd, remote))
    peer.unix_user = LookUpUser(*uid);
  return peer;
}

std::string GroupName(gid_t gid) {
  group entry{};
  std::string buffer;
  return LookUpEntry(::getgrgid_r, gid, &entry, &buffer) ? entry.gr_name : "";
}

std::string HostOf(std::string_view ip) {
  constexpr std::string_view kMapped = "::ffff:";
  if (ip.starts_with(kMapped) && ip.find('.') != ip.npos) ip.remove_prefix(kMapped.size());
  const std::string host(ip.substr(0, ip.find('%')));
  return host == "::1" || (host.starts_with("127.") && IsLocalEndpoint(host + ":0")) ? kLoopback
                                                                                     : host;
}

}  // namespace skep::loop
