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

struct KerberosClient {
  std::shared_ptr<apache::thrift::transport::TTransport> transport;
  std::string user;
  std::string realm;  // the server's
};

// As by Hadoop's default rule: alice for alice/host in `realm`; else the whole principal.
std::string UserOfPrincipal(const std::string& principal, const std::string& realm);

// The server's side, for any principal in `keytab`, after a first message that has named the
// mechanism. The client chooses the protection. Throws TTransportException.
KerberosClient AcceptKerberos(std::shared_ptr<apache::thrift::transport::TTransport> inner,
                              const std::string& keytab,
                              uint32_t max_message);
// That of its first principal. Throws TTransportException unless AcceptKerberos can use it.
std::string RealmOfKeytab(const std::string& keytab);

}  // namespace skep::hive
