#include "server/monitor/http_server.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include <absl/strings/escaping.h>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <fmt/format.h>

#include "server/loop/transport/identify.h"
#include "storage/base/endpoint.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/names.h"

namespace skep::monitor {
namespace {

namespace http = boost::beast::http;
using HttpRequest = http::request<http::empty_body>;

constexpr int kHttpThreads = 4;
constexpr std::chrono::milliseconds kClientTimeout{2000};
constexpr size_t kMaxRequestBytes = 32 << 10;
constexpr char kPlainText[] = "text/plain; charset=utf-8";

struct Route {
  std::string_view path;
  Page page;
  const char* type;
};

constexpr Route kRoutes[] = {
    {"/", Page::kStatus, "text/html; charset=utf-8"},
    {"/table", Page::kTable, "text/html; charset=utf-8"},
    {"/metrics", Page::kMetrics, "text/plain; version=0.0.4; charset=utf-8"},
    {"/livez", Page::kLive, "text/plain"},
    {"/readyz", Page::kReady, "text/plain"}};

bool AwaitClient(int fd, int16_t event) {
  pollfd polled{fd, event, 0};
  return ::poll(&polled, 1, kClientTimeout.count()) > 0;
}

absl::StatusOr<HttpRequest> ReadRequest(int fd, const Clock& clock) {
  const MonoTime deadline = clock.MonoNow() + kClientTimeout;
  http::request_parser<http::empty_body> parser;
  parser.header_limit(kMaxRequestBytes);
  std::string unparsed;
  std::array<char, 4096> bytes{};
  while (clock.MonoNow() < deadline && AwaitClient(fd, POLLIN)) {
    const ssize_t count = ::recv(fd, bytes.data(), bytes.size(), 0);
    if (count <= 0) break;
    unparsed.append(bytes.data(), count);
    boost::beast::error_code error;
    unparsed.erase(0, parser.put(boost::asio::buffer(unparsed), error));
    if (parser.is_header_done()) return parser.release();
    if (error && error != http::error::need_more)
      return absl::InvalidArgumentError(error.message());
  }
  return absl::InvalidArgumentError("the request is incomplete");
}

// A scraper sends the token as such, and a browser as a password.
std::optional<wire::TokenDigest> TokenIn(const std::string& authorization) {
  constexpr std::string_view kBasic = "Basic ";
  if (authorization.empty()) return std::nullopt;
  if (!authorization.starts_with(kBasic)) return wire::BearerTokenDigest(authorization);
  std::string login;
  if (!absl::Base64Unescape(authorization.substr(kBasic.size()), &login)) return std::nullopt;
  return wire::DigestOf(login.substr(login.find(':') + 1));
}

// A web site could point its own name at loopback, and read the pages through a user's browser.
absl::Status CheckHost(const std::string& host) {
  if (host.empty() || IsLocalEndpoint(host) || IsLocalEndpoint(host + ":80"))
    return absl::OkStatus();
  return absl::PermissionDeniedError(
      "monitor.listen is a loopback address, so the header Host must be one too, or localhost");
}

std::string ParameterOf(std::string_view url, const std::string& name) {
  for (const std::string_view pair : SplitText(url.substr(url.find('?') + 1), '&')) {
    if (!pair.starts_with(name + "=")) continue;
    std::string value(pair.substr(name.size() + 1));
    std::ranges::replace(value, '+', ' ');
    return UnescapePathComponent(value);
  }
  return "";
}

std::string_view StatusLineOf(const absl::Status& status) {
  if (status.ok()) return "200 OK";
  if (absl::IsInvalidArgument(status)) return "400 Bad Request";
  if (absl::IsUnauthenticated(status))
    return "401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"Skep: a token as the password\"";
  if (absl::IsPermissionDenied(status)) return "403 Forbidden";
  return absl::IsNotFound(status) ? "404 Not Found" : "503 Service Unavailable";
}

}  // namespace

absl::Status HttpServer::Start(const std::string& listen) {
  if (threads_) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::string address, listener_.Listen(listen, "monitor.listen"));
  is_local_ = IsLocalEndpoint(listen);
  ThreadExecutor& threads = threads_.emplace("skep-http", kHttpThreads, clock_);
  listener_.Start([this, &threads](fs::UniqueFd connection) {
    threads.Post([this, connection = std::move(connection)] { Serve(connection); });
  });
  Log(LogLevel::kInfo, "monitor.ready", {{"url", "http://" + address}});
  return absl::OkStatus();
}

void HttpServer::SetCheck(Check check) {
  const absl::MutexLock lock(&mutex_);
  check_ = std::move(check);
}

void HttpServer::SetPages(Pages active) {
  const absl::MutexLock lock(&mutex_);
  active_ = std::move(active);
}

void HttpServer::Serve(const fs::UniqueFd& connection) {
  const int fd = connection.get();
  const absl::StatusOr<HttpRequest> request = ReadRequest(fd, clock_);
  const http::verb verb = request.ok() ? request->method() : http::verb::unknown;
  const char* type = kPlainText;
  absl::StatusOr<std::string> page =
      request.ok() ? absl::InvalidArgumentError("only GET and HEAD are served") : request.status();
  if (verb == http::verb::get || verb == http::verb::head) {
    loop::Peer peer = loop::IdentifyPeer(fd);
    peer.token_digest = TokenIn(std::string((*request)[http::field::authorization]));
    const std::string host = AsciiLower(std::string((*request)[http::field::host]));
    page = Render(peer, host, std::string(request->target()), &type);
  }
  const std::string body = page.value_or(MessageOf(page.status()) + "\n");
  const std::string reply = fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n"
      "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'\r\n"
      "X-Content-Type-Options: nosniff\r\nCache-Control: no-store\r\n\r\n{}",
      StatusLineOf(page.status()),
      page.ok() ? type : kPlainText,
      body.size(),
      verb == http::verb::head ? "" : body);
  for (std::string_view left = reply; !left.empty() && AwaitClient(fd, POLLOUT);) {
    const ssize_t count = ::send(fd, left.data(), left.size(), MSG_NOSIGNAL);
    if (count < 0) return;
    left.remove_prefix(count);
  }
}

absl::StatusOr<std::string> HttpServer::Render(const loop::Peer& peer,
                                               const std::string& host,
                                               std::string_view url,
                                               const char** type) {
  const auto* const route = std::ranges::find(kRoutes, url.substr(0, url.find('?')), &Route::path);
  if (route == std::end(kRoutes)) return absl::NotFoundError("there is no such page");
  *type = route->type;
  const PageRequest request{route->page, ParameterOf(url, "name"), ParameterOf(url, "after")};
  const absl::ReaderMutexLock lock(&mutex_);
  if (route->page != Page::kLive && route->page != Page::kReady) {
    if (is_local_) SKEP_RETURN_IF_ERROR(CheckHost(host));
    SKEP_RETURN_IF_ERROR(check_(peer));
  }
  return active_ ? active_(request) : inactive_(request);
}

}  // namespace skep::monitor
