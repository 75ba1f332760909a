#include "server/access/trust.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include <arpa/inet.h>

#include "server/loop/transport/identify.h"
#include "storage/base/text.h"

namespace skep::access {

std::optional<Network> Network::Parse(const std::string& text) {
  const size_t slash = text.find('/');
  const std::string host = loop::HostOf(text.substr(0, slash));
  const bool is_ipv4 = host.find(':') == host.npos;
  const int64_t width = is_ipv4 ? 32 : 128;
  const int64_t bits = slash == text.npos ? width : ParseInt64(text.substr(slash + 1)).value_or(-1);
  Network network;
  network.bits_ = 128 - width + std::min(bits, width);
  const std::string mapped = is_ipv4 ? "::ffff:" + host : host;
  if (bits < 0 || bits > (text.find(':') == text.npos ? 32 : 128) ||
      ::inet_pton(AF_INET6, mapped.c_str(), network.bytes_.data()) != 1)
    return std::nullopt;
  return network;
}

bool Network::Contains(const Network& address) const {
  for (int64_t bit = 0; bit < bits_; bit += 8) {
    const int differences = bytes_[bit / 8] ^ address.bytes_[bit / 8];
    if (differences >> std::max<int64_t>(0, bit + 8 - bits_) != 0) return false;
  }
  return true;
}

Trust::Trust(const std::vector<std::string>& entries) {
  for (const std::string& entry : entries) {
    if (const std::optional<Network> network = Network::Parse(entry)) {
      networks_.push_back(*network);
    } else {
      members_.push_back(entry);
    }
  }
}

void Trust::AddUsersOfSocket(const std::string& path) {
  std::error_code missing;
  const auto directory = std::filesystem::path(path).parent_path();
  const auto resolved = std::filesystem::canonical(directory, missing);
  std::vector<Step> way;
  struct stat info{};
  for (const std::filesystem::path& whole : {directory, resolved}) {
    std::filesystem::path prefix;
    for (const std::filesystem::path& name : whole) {
      prefix /= name;
      if (missing || ::stat(prefix.c_str(), &info) != 0) return;
      way.push_back({info.st_uid, info.st_gid, info.st_mode & 0111});
    }
  }
  const gid_t gid = (info.st_mode & S_ISGID) != 0 ? info.st_gid : ::getegid();
  way.push_back({::geteuid(), gid, 0220});
  if (gid != 0 && MayPass({.uid = static_cast<uid_t>(-1), .groups = {{gid, ""}}}, way))
    socket_group_ = loop::GroupName(gid);
  ways_.push_back(std::move(way));
}

bool Trust::MayPass(const loop::UnixUser& user, const std::vector<Step>& way) {
  return std::ranges::all_of(way, [&](const Step& step) {
    if (user.uid == step.owner) return (step.mode & S_IRWXU) != 0;
    return (step.mode & (user.groups.contains(step.group) ? S_IRWXG : S_IRWXO)) != 0;
  });
}

bool Trust::Includes(const loop::Peer& peer) const {
  if (const std::optional<Network> host = Network::Parse(peer.host)) {
    if (std::ranges::any_of(networks_, [&](const Network& one) { return one.Contains(*host); }))
      return true;
  }
  const loop::UnixUser* const user = peer.unix_user.get();
  if (user == nullptr) return false;
  const auto is_listed = [&](const std::string& name) {
    return std::ranges::count(members_, name) > 0;
  };
  return is_listed(user->name) ||
         std::ranges::any_of(user->groups,
                             [&](const auto& group) { return is_listed("@" + group.second); }) ||
         std::ranges::any_of(ways_, [&](const auto& way) { return MayPass(*user, way); });
}

}  // namespace skep::access
