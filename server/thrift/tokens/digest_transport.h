#pragma once

// The server's side of SASL's DIGEST-MD5 (RFC 2831), with which Hive's clients present a delegation
// token. The mechanism is obsolete, and so is built on OpenSSL instead of on a SASL library's
// plugin.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <thrift/transport/TTransport.h>

namespace skep::thrift {

// Continues a login whose first message has named the mechanism. The client chooses the
// protection. `password_of` throws for an unknown user. Throws TTransportException.
std::shared_ptr<apache::thrift::transport::TTransport> AcceptDigest(
    std::shared_ptr<apache::thrift::transport::TTransport> inner,
    uint32_t max_message,
    const std::string& nonce,
    const std::function<std::string(const std::string& user)>& password_of);

}  // namespace skep::thrift
