#include "server/thrift/thrift_server.h"

#include <future>
#include <utility>

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <thrift/server/TThreadedServer.h>
#include <thrift/transport/TSSLSocket.h>
#include <thrift/transport/TServerSocket.h>

#include "proto/hive/library.h"
#include "server/thrift/bounded_protocol.h"
#include "server/thrift/handler.h"
#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/thread_executor.h"

namespace skep::thrift {
namespace {

using apache::thrift::transport::SSLContext;
using apache::thrift::transport::TServerSocket;
using apache::thrift::transport::TSocket;
using apache::thrift::transport::TSSLSocket;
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

class Listener final : public TServerSocket {
 public:
  Listener(const std::string& host, int port, const ThriftServer::Options& options)
      : TServerSocket(host, port), options_(options) {
    setSendTimeout(kSendTimeoutMs);
    setRecvTimeout(kIdleTimeoutMs);
    setKeepAlive(true);
  }

 private:
  std::shared_ptr<TSocket> createSocket(int fd) override {
    if (options_.tls.cert.empty()) return TServerSocket::createSocket(fd);
    const auto now = std::chrono::steady_clock::now();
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
  // Has no certificate until the files are loaded, so every handshake fails.
  std::shared_ptr<SSLContext> context_ = std::make_shared<SSLContext>();
  std::chrono::steady_clock::time_point next_load_;
};

class HandlerFactory final : public hive::MetastoreServiceIfFactory {
 public:
  HandlerFactory(Backend& backend, const Environment& environment)
      : backend_(backend),
        environment_(environment),
        shared_{.read_guard = {backend, environment.fs}} {}

  hive::MetastoreServiceIf* getHandler(const apache::thrift::TConnectionInfo& connection) override {
    auto socket = std::dynamic_pointer_cast<TSocket>(connection.transport);
    return new thrift::Handler(backend_, environment_, shared_, [socket] {
      const auto* const tls = dynamic_cast<const TlsSocket*>(socket.get());
      return loop::Peer{
          .address = fmt::format("thrift:{}:{}", socket->getPeerAddress(), socket->getPeerPort()),
          .certificate_name = tls == nullptr ? "" : tls->CertificateName()};
    });
  }
  void releaseHandler(hive::MetastoreServiceIf* handler) override { delete handler; }

 private:
  Backend& backend_;
  const Environment& environment_;
  SharedState shared_;
};

struct StartSignal final : apache::thrift::server::TServerEventHandler {
  void preServe() override { listening.set_value(true); }

  std::promise<bool> listening;
};

}  // namespace

ThriftServer::ThriftServer(Options options, Environment environment, Backend& backend)
    : options_(std::move(options)), environment_(std::move(environment)), backend_(backend) {}

ThriftServer::~ThriftServer() {
  if (!thread_.joinable()) return;
  server_->stop();
  thread_.join();
}

absl::StatusOr<std::string> ThriftServer::Start() {
  hive::InitializeThrift();
  const auto [host, port] = SplitAddress(options_.listen);
  const auto listener = std::make_shared<Listener>(host, port, options_);
  server_ = std::make_shared<apache::thrift::server::TThreadedServer>(
      std::make_shared<hive::MetastoreServiceProcessorFactory>(
          std::make_shared<HandlerFactory>(backend_, environment_)),
      listener,
      std::make_shared<apache::thrift::transport::TTransportFactory>(),
      BoundedProtocolFactory(static_cast<int32_t>(options_.max_message)));
  server_->setConcurrentClientLimit(options_.max_connections);
  const auto signal = std::make_shared<StartSignal>();
  server_->setServerEventHandler(signal);
  std::future<bool> listening = signal->listening.get_future();
  thread_ = std::thread([this, signal] {
    SetThreadName("skep-thrift");
    try {
      server_->serve();
    } catch (const TTransportException&) {  // thrown only by listening
      signal->listening.set_value(false);
    }
  });
  if (listening.get()) return WithPort(options_.listen, listener->getPort());
  thread_.join();
  return absl::UnavailableError("cannot listen on " + options_.listen +
                                "; choose another thrift.listen");
}

}  // namespace skep::thrift
