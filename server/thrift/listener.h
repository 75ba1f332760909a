#pragma once

#include <functional>
#include <memory>
#include <string>

#include <thrift/transport/TServerSocket.h>

#include "server/loop/peer.h"
#include "server/state/hive/delegation_tokens.h"
#include "server/thrift/thrift_server.h"

namespace skep::thrift {

// Fails unless the token may be used now.
using FindToken = std::function<absl::StatusOr<state::DelegationToken>(const std::string& id)>;

// Accepts connections, with TLS and Kerberos as the options say. The handshakes happen on each
// connection's own thread. `options` must outlive it.
std::shared_ptr<apache::thrift::transport::TServerSocket> MakeListener(
    const ThriftServer::Options& options, FindToken find_token);

// Who is at the other end of a connection that it accepted, once something has been read.
loop::Peer PeerOf(apache::thrift::transport::TTransport& connection);

}  // namespace skep::thrift
