#include "server/monitor/http_server.h"

#include <httplib.h>
#undef DELETE  // from <arpa/nameser.h>; Hive's Thrift types use the name
#include <sys/socket.h>

#include <utility>

#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/base/thread_executor.h"

namespace skep::monitor {
namespace {

constexpr size_t kHttpThreads = 4;
constexpr time_t kClientTimeoutSeconds = 2;

}  // namespace

HttpServer::HttpServer(Pages inactive)
    : inactive_(std::move(inactive)), http_(std::make_unique<httplib::Server>()) {}

HttpServer::~HttpServer() {
  http_->stop();
  if (listener_.joinable()) listener_.join();
}

absl::Status HttpServer::Start(const std::string& listen) {
  if (listener_.joinable()) return absl::OkStatus();
  http_->new_task_queue = [] { return new httplib::ThreadPool(kHttpThreads); };
  // The default, SO_REUSEPORT, would let two daemons share the port.
  http_->set_socket_options([](int socket) {
    const int on = 1;
    ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  });
  http_->set_keep_alive_max_count(1)
      .set_keep_alive_timeout(kClientTimeoutSeconds)
      .set_read_timeout(kClientTimeoutSeconds)
      .set_write_timeout(kClientTimeoutSeconds)
      .set_payload_max_length(0)
      .set_default_headers(
          {{"Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'"},
           {"X-Content-Type-Options", "nosniff"},
           {"Cache-Control", "no-store"}});
  AddRoutes();

  auto [host, port] = SplitAddress(listen);
  if (port == 0) {
    port = http_->bind_to_any_port(host);
  } else if (!http_->bind_to_port(host, port)) {
    port = -1;
  }
  if (port < 0) {
    return absl::UnavailableError("cannot listen on " + listen + "; choose another monitor.listen");
  }
  listener_ = std::thread([this] {
    SetThreadName("skep-http");
    http_->listen_after_bind();
  });
  // stop() has no effect before this.
  while (!http_->is_running()) std::this_thread::yield();
  Log(LogLevel::kInfo, "monitor.ready", {{"url", "http://" + WithPort(listen, port)}});
  if (!IsLocalEndpoint(listen)) {
    Log(LogLevel::kWarn,
        "monitor.listen_insecure",
        {{"endpoint", listen}, {"note", "anyone who can connect sees table and user names"}});
  }
  return absl::OkStatus();
}

void HttpServer::SetPages(Pages active) {
  const absl::MutexLock lock(&mutex_);
  active_ = std::move(active);
}

void HttpServer::AddRoutes() {
  const auto route = [this](const char* path, Page page, const char* type) {
    http_->Get(path, [this, page, type](const httplib::Request& in, httplib::Response& out) {
      const PageRequest request{page, in.get_param_value("name"), in.get_param_value("after")};
      const absl::ReaderMutexLock lock(&mutex_);
      const absl::StatusOr<std::string> body = active_ ? active_(request) : inactive_(request);
      out.status = body.ok() ? 200 : absl::IsNotFound(body.status()) ? 404 : 503;
      out.set_content(body.ok() ? *body : MessageOf(body.status()) + "\n",
                      body.ok() ? type : "text/plain; charset=utf-8");
    });
  };
  route("/", Page::kStatus, "text/html; charset=utf-8");
  route("/table", Page::kTable, "text/html; charset=utf-8");
  route("/metrics", Page::kMetrics, "text/plain; version=0.0.4; charset=utf-8");
  route("/livez", Page::kLive, "text/plain");
  route("/readyz", Page::kReady, "text/plain");
}

}  // namespace skep::monitor
