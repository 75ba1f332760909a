#include "server/monitor/admin_server.h"

#include <httplib.h>
#undef DELETE  // from <arpa/nameser.h>; Hive's Thrift types use the name
#include <sys/socket.h>

#include <utility>

#include "server/monitor/blocking_read.h"
#include "server/monitor/metrics.h"
#include "server/monitor/status_page.h"
#include "storage/base/endpoint.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::monitor {
namespace {

constexpr size_t kHttpThreads = 4;
constexpr time_t kClientTimeoutSeconds = 2;

void Respond(const absl::StatusOr<std::string>& body, const char* type, httplib::Response& out) {
  out.status = body.ok() ? 200 : 503;
  out.set_content(body.ok() ? *body : MessageOf(body.status()) + "\n",
                  body.ok() ? type : "text/plain; charset=utf-8");
}

}  // namespace

AdminServer::AdminServer(Options options,
                         duties::CommandPort& port,
                         fs::FileSystem& fs,
                         Clock& clock)
    : options_(std::move(options)),
      port_(port),
      clock_(clock),
      census_(port, fs),
      executor_("skep-census", 1, clock),
      http_(std::make_unique<httplib::Server>()) {}

AdminServer::~AdminServer() {
  census_.Cancel();
  executor_.Stop();
  http_->stop();
  if (listener_.joinable()) listener_.join();
}

absl::StatusOr<std::string> AdminServer::Start() {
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

  auto [host, port] = SplitAddress(options_.listen);
  if (port == 0) {
    port = http_->bind_to_any_port(host);
  } else if (!http_->bind_to_port(host, port)) {
    port = -1;
  }
  if (port < 0) {
    return absl::UnavailableError("cannot listen on " + options_.listen +
                                  "; choose another monitor.listen");
  }
  listener_ = std::thread([this] {
    SetThreadName("skep-http");
    http_->listen_after_bind();
  });
  // stop() has no effect before this.
  while (!http_->is_running()) std::this_thread::yield();
  executor_.Post([this] { RunCensus(); });
  return WithPort(options_.listen, port);
}

void AdminServer::AddRoutes() {
  const auto page = [this](const char* path, const char* type, auto* format) {
    http_->Get(path, [this, type, format](const httplib::Request&, httplib::Response& out) {
      const absl::StatusOr<Overview> overview = TakeOverview();
      if (!overview.ok()) return Respond(overview.status(), type, out);
      Respond(format(*overview), type, out);
    });
  };
  page("/", "text/html; charset=utf-8", &StatusPage);
  page("/metrics", "text/plain; version=0.0.4; charset=utf-8", &MetricsText);
  http_->Get("/(livez|readyz)", [this](const httplib::Request& request, httplib::Response& out) {
    const absl::Status health = CheckHealth(request.path == "/readyz");
    Respond(health.ok() ? absl::StatusOr<std::string>("ok\n") : health, "text/plain", out);
  });
}

absl::StatusOr<Overview> AdminServer::TakeOverview() {
  const auto read = [facts = options_.facts](const state::State& state, state::Now now) {
    Overview overview = ReadOverview(state, now);
    overview.daemon = facts();
    return overview;
  };
  SKEP_ASSIGN_OR_RETURN(Overview overview, BlockingRead(port_, read));
  overview.partitions = census_.Leaders();
  return overview;
}

absl::Status AdminServer::CheckHealth(bool ready) {
  const auto read = [facts = options_.facts](const state::State&, state::Now) { return facts(); };
  SKEP_ASSIGN_OR_RETURN(const DaemonFacts facts, BlockingRead(port_, read));
  if (ready && facts.draining) return absl::UnavailableError("shutting down");
  if (ready && facts.store_full)
    return absl::UnavailableError("disk full: rejecting new transactions");
  return absl::OkStatus();
}

void AdminServer::RunCensus() {
  census_.Pass();
  executor_.PostAt(clock_.MonoNow() + options_.census_interval, [this] { RunCensus(); });
}

}  // namespace skep::monitor
