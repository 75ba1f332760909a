#pragma once

#include <memory>
#include <string>

#include <thrift/transport/TTransport.h>

namespace skep::hive {

// Authenticates to `principal` over the open transport `inner`, and returns a transport that frames
// and protects messages as negotiated. Without a `keytab` it uses the default credential cache.
// Throws TTransportException.
std::shared_ptr<apache::thrift::transport::TTransport> AuthenticateWithKerberos(
    std::shared_ptr<apache::thrift::transport::TTransport> inner,
    const std::string& principal,
    const std::string& keytab);

}  // namespace skep::hive
