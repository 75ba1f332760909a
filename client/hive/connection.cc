#include "client/hive/connection.h"

#include <poll.h>

#include <string>

#include <absl/strings/str_replace.h>
#include <openssl/ssl.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSSLSocket.h>

#include "client/hive/kerberos_transport.h"
#include "proto/hive/library.h"
#include "storage/base/text.h"

namespace skep::hive {
namespace {

namespace transport = apache::thrift::transport;

constexpr int kConnectTimeoutMs = 10'000;
constexpr int kCallTimeoutMs = 120'000;
constexpr uint32_t kBufferBytes = 64 << 10;

class TlsSocketFactory : public transport::TSSLSocketFactory {
 public:
  explicit TlsSocketFactory(const std::string& ca_file) {
    authenticate(true);
    SSL_CTX_set_min_proto_version(ctx_->get(), TLS1_2_VERSION);
    if (ca_file.empty()) {
      SSL_CTX_set_default_verify_paths(ctx_->get());
    } else {
      loadTrustedCertificates(ca_file.c_str());
    }
  }
};

}  // namespace

Connection::Connection(const ConnectionOptions& options, const Address& address) {
  InitializeThrift();
  if (options.tls || !options.ca_file.empty()) {
    socket_ = TlsSocketFactory(options.ca_file).createSocket(address.host, address.port);
  } else {
    socket_ = std::make_shared<transport::TSocket>(address.host, address.port);
  }
  socket_->setConnTimeout(kConnectTimeoutMs);
  socket_->setRecvTimeout(kConnectTimeoutMs);
  socket_->setSendTimeout(kCallTimeoutMs);
  socket_->setKeepAlive(true);
  socket_->open();
  transport_ = std::make_shared<transport::TBufferedTransport>(socket_, kBufferBytes);
  if (options.principal.empty()) return;
  const std::string principal =
      absl::StrReplaceAll(options.principal, {{"_HOST", AsciiLower(address.host)}});
  transport_ = AuthenticateWithKerberos(transport_, principal, options.keytab);
}

void Connection::AllowSlowReplies() { socket_->setRecvTimeout(kCallTimeoutMs); }

bool Connection::IsStale() const {
  pollfd descriptor{.fd = socket_->getSocketFD(), .events = POLLIN};
  return ::poll(&descriptor, 1, 0) != 0;
}

}  // namespace skep::hive
