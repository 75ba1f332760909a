#pragma once

#include <string>
#include <string_view>

#include "server/loop/peer.h"

namespace skep::loop {

// What the kernel knows of the other end of a connected socket: its address and, for a Unix socket
// or a loopback connection that is still open, its user. May wait for the user database.
Peer IdentifyPeer(int fd);

// Empty if the group has none.
std::string GroupName(gid_t gid);

// Peer::host for an IP address as the system prints it.
std::string HostOf(std::string_view ip);

}  // namespace skep::loop
