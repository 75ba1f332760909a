#include "storage/remote/webhdfs_client.h"

#include <unistd.h>

#include <thread>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/user_name.h"
#include "storage/remote/environment.h"
#include "storage/remote/hadoop_config.h"
#include "storage/remote/retry.h"

namespace skep::fs::remote {
namespace {

std::string HadoopUserName() {
  const std::string name = FirstVariable({"HADOOP_USER_NAME"});
  return name.empty() ? UserName(::geteuid()) : name;
}

// The first line of a server's message, which may quote a URL or a token.
std::string WithoutTokens(std::string text) {
  text.resize(std::min({text.size(), text.find('\n'), size_t{500}}));
  constexpr std::string_view kParameter = "delegation=";
  for (size_t at = 0; (at = text.find(kParameter, at)) != std::string::npos;) {
    at += kParameter.size();
    text.replace(at, text.find_first_of("& ", at) - at, "***");
  }
  return text;
}

}  // namespace

struct WebHdfsClient::Attempt {
  HttpResponse response;
  std::string server;  // that answered, or did not
  bool redirected = false;
  bool source_read = false;
  std::string exception;  // the Java class without its package
  std::string message;

  void ParseException() {
    const auto json = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
    if (!json.contains("RemoteException")) return;
    const nlohmann::json& remote = json["RemoteException"];
    const auto text = [&](const char* key) {
      return remote.contains(key) && remote[key].is_string() ? remote[key].get<std::string>() : "";
    };
    exception = text("exception");
    message = WithoutTokens(text("message"));
  }

  // With Kerberos, a standby reports its state inside a SecurityException.
  bool IsStandby() const {
    return exception == "StandbyException" || exception == "ObserverRetryOnActiveException" ||
           (exception == "SecurityException" &&
            message.find("StandbyException") != std::string::npos);
  }

  bool IsTransient() const {
    return response.transient || IsStandby() || exception == "RetriableException" ||
           exception == "SafeModeException";
  }

  std::string Describe() const {
    if (!exception.empty()) return fmt::format("{} answered {}: {}", server, exception, message);
    if (response.status == 0) return fmt::format("{}: {}", server, response.error);
    return fmt::format("{} answered with HTTP status {}", server, response.status);
  }
};

absl::StatusOr<WebHdfsClient::Options> WebHdfsClient::OptionsFor(const Uri& uri) {
  const std::string dir = FirstVariable({"HADOOP_CONF_DIR"});
  SKEP_ASSIGN_OR_RETURN(const HadoopConfig config,
                        ReadHadoopConfig(dir.empty() ? "/etc/hadoop/conf" : dir));
  Options options{.user = HadoopUserName(), .ca_file = FirstVariable({"SSL_CERT_FILE"})};
  options.kerberos =
      AsciiEqualsIgnoreCase(HadoopProperty(config, "hadoop.security.authentication"), "kerberos");
  SKEP_ASSIGN_OR_RETURN(options.name_nodes, FindNameNodes(config, uri));
  const std::string attempts = "dfs.http.client.failover.max.attempts";
  SKEP_ASSIGN_OR_RETURN(options.max_attempts,
                        ParseMaxAttempts(attempts, HadoopProperty(config, attempts)));
  return options;
}

WebHdfsClient::WebHdfsClient(Options options)
    : options_(std::move(options)), http_(options_.ca_file) {}

absl::StatusOr<std::string> WebHdfsClient::Call(const WebHdfsRequest& request) {
  const size_t count = options_.name_nodes.size();
  size_t node = active_;
  size_t failovers = 0;
  bool repeat = false;
  for (int64_t number = 1;;) {
    Attempt attempt = Try(request, options_.name_nodes[node], repeat);
    const bool absent = attempt.IsStandby() || (!attempt.redirected && attempt.response.transient);
    if (!absent) active_ = node;
    if (attempt.response.ok()) return std::move(attempt.response.body);
    if (!attempt.IsTransient() || attempt.source_read) return ErrorOf(request.operation, attempt);
    repeat |= attempt.redirected;
    if (absent) node = (node + 1) % count;
    // One attempt tries every NameNode.
    if (absent && ++failovers % count != 0) continue;
    if (number == options_.max_attempts) return ErrorOf(request.operation, attempt);
    std::this_thread::sleep_for(NoteRetry(number++, attempt.Describe()));
  }
}

WebHdfsClient::Attempt WebHdfsClient::Try(const WebHdfsRequest& request,
                                          const std::string& name_node,
                                          bool repeat) {
  const std::string_view path = SplitUri(request.operation.path).value_or(Uri()).path;
  HttpRequest http{.method = request.method, .negotiate = options_.kerberos};
  http.url = fmt::format("{}/webhdfs/v1{}?{}{}{}",
                         name_node,
                         UrlEncode(path.empty() ? "/" : path, "/"),
                         request.query,
                         repeat ? request.retry_query : "",
                         options_.kerberos ? "" : "&user.name=" + UrlEncode(options_.user));
  http.into = request.into;
  Attempt attempt{.response = http_.Send(http), .server = name_node};
  const bool has_data = !request.body.empty() || request.source;
  if (attempt.response.status == 307) {
    http.url = std::move(attempt.response.location);
    const Uri target = SplitUri(http.url).value_or(Uri());
    attempt.server = fmt::format("{}://{}", target.scheme, target.authority);
    attempt.redirected = true;
    http.negotiate = false;  // the URL holds a delegation token
    http.headers = {"Content-Type: application/octet-stream"};
    http.body = request.body;
    if (request.source) {
      http.source = [&](std::span<char> out) {
        attempt.source_read = true;
        return request.source(out);
      };
    }
    const bool downgrade = name_node.starts_with("https:") && target.scheme != "https";
    attempt.response =
        downgrade ? HttpResponse{.error = "the DataNode does not use TLS"} : http_.Send(http);
  } else if (attempt.response.ok() && has_data) {
    attempt.response = {.error = "the server named no DataNode for the data"};
  }
  if (attempt.response.ok() && attempt.response.received != request.into.size()) {
    attempt.response = {.error = "the response is too short", .transient = true};
  }
  if (!attempt.response.ok()) attempt.ParseException();
  return attempt;
}

absl::Status WebHdfsClient::ErrorOf(const Operation& operation, const Attempt& attempt) const {
  const std::string& exception = attempt.exception;
  const auto error = [&](Failure failure, std::string_view advice) {
    return RemoteError(failure, operation, fmt::format("{}; {}", attempt.Describe(), advice));
  };
  if (exception == "FileNotFoundException" || exception == "ParentNotDirectoryException" ||
      (exception == "AccessControlException" &&
       attempt.message.find("is not a directory") != std::string::npos)) {
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  }
  if (exception == "FileAlreadyExistsException" || exception == "AlreadyBeingCreatedException") {
    return RemoteError(Failure::kExists, operation, "it already exists");
  }
  if (exception == "PathIsNotEmptyDirectoryException") {
    return RemoteError(Failure::kNotEmpty, operation, "the directory is not empty");
  }
  if (exception.ends_with("QuotaExceededException")) {
    return error(Failure::kFull, "raise the quota or remove files");
  }
  if (attempt.IsTransient()) {
    return error(Failure::kUnreachable,
                 "check that HDFS is up, and the NameNode's HTTP address in HADOOP_CONF_DIR");
  }
  if (attempt.response.status == 401) {
    return error(Failure::kDenied,
                 "for Kerberos, run kinit and set HADOOP_CONF_DIR to the cluster's configuration");
  }
  if (exception == "AccessControlException" || exception == "SecurityException") {
    return error(Failure::kDenied,
                 options_.kerberos ? "grant the principal access in HDFS"
                                   : "grant the user access in HDFS, or set HADOOP_USER_NAME");
  }
  return error(Failure::kOther,
               exception.empty() ? "check that this is a WebHDFS address, and its certificate"
                                 : "see the server's log");
}

}  // namespace skep::fs::remote
