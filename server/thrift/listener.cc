#include "server/thrift/listener.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <thrift/transport/TSSLSocket.h>
#include <thrift/transport/TVirtualTransport.h>

#include "client/hive/kerberos_transport.h"
#include "client/hive/sasl_transport.h"
#include "server/loop/transport/identify.h"
#include "server/thrift/tokens/digest_transport.h"
#include "server/thrift/tokens/token_format.h"
#include "storage/base/clock.h"
#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/text.h"

namespace skep::thrift {
namespace {

using apache::thrift::transport::SSLContext;
using apache::thrift::transport::TServerSocket;
using apache::thrift::transport::TSocket;
using apache::thrift::transport::TSSLSocket;
using apache::thrift::transport::TTransport;
using apache::thrift::transport::TTransportException;

constexpr int kSendTimeoutMs = 10'000;
constexpr int kIdleTimeoutMs = 30 * 60'000;

std::string TextOf(const ASN1_STRING* value) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, value);
  std::string text = size > 0 ? std::string(reinterpret_cast<const char*>(bytes), size) : "";
  OPENSSL_free(bytes);
  return text;
}

// As for gRPC: the common name, or else the first URI or DNS name.
std::string NameIn(const X509& certificate) {
  const X509_NAME* const subject = X509_get_subject_name(&certificate);
  if (const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); index >= 0)
    return TextOf(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (const int type : {GEN_URI, GEN_DNS}) {
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
      const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
      if (name->type == type) return TextOf(name->d.ia5);
    }
  }
  return {};
}

class TlsSocket final : public TSSLSocket {
 public:
  TlsSocket(std::shared_ptr<SSLContext> context, int fd, std::shared_ptr<int> interrupt)
      : TSSLSocket(std::move(context), fd, std::move(interrupt)) {
    server(true);
  }

  // After the handshake, which fails for a certificate that cannot be verified.
  std::string CertificateName() const {
    const X509* const certificate = SSL_get0_peer_certificate(ssl_);
    return certificate == nullptr ? "" : NameIn(*certificate);
  }
};

// Runs the login, with Kerberos or a delegation token, before the first read.
class KerberosConnection final
    : public apache::thrift::transport::TVirtualTransport<KerberosConnection> {
 public:
  KerberosConnection(std::shared_ptr<TTransport> socket,
                     const ThriftServer::Options& options,
                     FindToken find_token)
      : socket_(std::move(socket)), options_(options), find_token_(std::move(find_token)) {}

  TTransport& socket() const { return *socket_; }
  void Describe(loop::Peer& peer) const {
    peer.kerberos_name = client_.user;
    peer.kerberos_realm = client_.realm;
    peer.token_issued_to = token_issued_to_;
  }

  // NOLINTBEGIN(readability-identifier-naming): TVirtualTransport calls these by name.
  uint32_t read(uint8_t* bytes, uint32_t size) { return LoggedIn().read(bytes, size); }
  void write(const uint8_t* bytes, uint32_t size) { LoggedIn().write(bytes, size); }
  // NOLINTEND(readability-identifier-naming)
  void flush() override {
    if (client_.transport != nullptr) client_.transport->flush();
  }
  bool isOpen() const override { return socket_->isOpen(); }
  bool peek() override {
    return client_.transport != nullptr ? client_.transport->peek() : socket_->peek();
  }
  void close() override { socket_->close(); }

 private:
  TTransport& LoggedIn() {
    if (client_.transport != nullptr) return *client_.transport;
    const auto max_message = static_cast<uint32_t>(options_.max_message);
    hive::SaslTransport login(socket_, max_message);
    try {
      const std::string mechanism = login.Receive(hive::SaslStatus::kStart);
      if (mechanism == "GSSAPI") {
        client_ = hive::AcceptKerberos(socket_, options_.keytab, max_message);
      } else if (mechanism == "DIGEST-MD5") {
        AcceptToken(max_message);
      } else {
        throw TTransportException("only Kerberos and delegation tokens are accepted");
      }
    } catch (const TTransportException& error) {
      if (error.getType() == TTransportException::UNKNOWN)
        Log(LogLevel::kWarn,
            "thrift.login_failed",
            {{"peer", PeerOf(*socket_).address}, {"error", error.what()}});
      login.Send(hive::SaslStatus::kBad, error.what());
      throw;
    }
    return *client_.transport;
  }

  void AcceptToken(uint32_t max_message) {
    state::DelegationToken token;
    const std::string nonce = Base64Encode(SecretBytes(30));
    client_.transport = AcceptDigest(socket_, max_message, nonce, [&](const std::string& id) {
      absl::StatusOr<state::DelegationToken> found = find_token_(id);
      if (!found.ok()) throw TTransportException(MessageOf(found.status()));
      token = *std::move(found);
      return token.password;
    });
    client_.user = token.owner;
    token_issued_to_ = token.issued_to;
  }

  const std::shared_ptr<TTransport> socket_;
  const ThriftServer::Options& options_;
  const FindToken find_token_;
  hive::KerberosClient client_;
  std::optional<std::string> token_issued_to_;
};

class Listener final : public TServerSocket {
 public:
  Listener(const std::string& host,
           int port,
           const ThriftServer::Options& options,
           FindToken find_token)
      : TServerSocket(host, port), options_(options), find_token_(std::move(find_token)) {
    setSendTimeout(kSendTimeoutMs);
    setRecvTimeout(kIdleTimeoutMs);
    setKeepAlive(true);
  }

 private:
  std::shared_ptr<TTransport> acceptImpl() override {
    std::shared_ptr<TTransport> socket = TServerSocket::acceptImpl();
    return options_.keytab.empty()
               ? socket
               : std::make_shared<KerberosConnection>(std::move(socket), options_, find_token_);
  }

  std::shared_ptr<TSocket> createSocket(int fd) override {
    if (options_.tls.cert.empty()) return TServerSocket::createSocket(fd);
    const auto now = clock_.MonoNow();
    if (now >= next_load_) {
      next_load_ = now + std::chrono::seconds(2);
      LoadCertificates();
    }
    return std::make_shared<TlsSocket>(context_, fd, pChildInterruptSockReader_);
  }

  // Files that are being replaced leave the previous ones in use.
  void LoadCertificates() {
    const wire::TlsFiles& files = options_.tls;
    auto context = std::make_shared<SSLContext>();
    SSL_CTX* const tls = context->get();
    SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
    // A resumed session would outlive the authority that signed its certificate.
    SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(tls, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(tls, 0);
    if (!files.ca.empty()) {
      const int required =
          options_.require_client_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
      SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | required, nullptr);
    }
    const bool loaded =
        wire::CheckTlsFiles(files).ok() &&
        (files.ca.empty() || SSL_CTX_load_verify_file(tls, files.ca.c_str()) == 1) &&
        SSL_CTX_use_certificate_chain_file(tls, files.cert.c_str()) == 1 &&
        SSL_CTX_use_PrivateKey_file(tls, files.key.c_str(), SSL_FILETYPE_PEM) == 1;
    if (loaded) {
      context_ = std::move(context);
    } else {
      Log(LogLevel::kWarn, "thrift.tls_files_unusable", {{"certificate", files.cert}});
    }
  }

  const ThriftServer::Options& options_;
  const FindToken find_token_;
  // Has no certificate until the files are loaded, so every handshake fails.
  std::shared_ptr<SSLContext> context_ = std::make_shared<SSLContext>();
  SystemClock clock_;
  MonoTime next_load_;
};

}  // namespace

std::shared_ptr<TServerSocket> MakeListener(const ThriftServer::Options& options,
                                            FindToken find_token) {
  const auto [host, port] = SplitAddress(options.listen);
  return std::make_shared<Listener>(host, port, options, std::move(find_token));
}

loop::Peer PeerOf(TTransport& connection) {
  const auto* const kerberos = dynamic_cast<KerberosConnection*>(&connection);
  auto& socket = dynamic_cast<TSocket&>(kerberos != nullptr ? kerberos->socket() : connection);
  const auto* const tls = dynamic_cast<const TlsSocket*>(&socket);
  loop::Peer peer = loop::IdentifyPeer(socket.getSocketFD());
  peer.address = fmt::format("thrift:{}:{}", socket.getPeerAddress(), socket.getPeerPort());
  if (tls != nullptr) peer.certificate_name = tls->CertificateName();
  if (kerberos != nullptr) kerberos->Describe(peer);
  return peer;
}

}  // namespace skep::thrift
