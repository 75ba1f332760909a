#include "storage/remote/s3_client.h"

#include <unistd.h>

#include <cstdlib>
#include <thread>
#include <utility>

#include <absl/strings/str_replace.h>
#include <arrow/util/io_util.h>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/file_system.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/remote/environment.h"
#include "storage/remote/retry.h"

namespace skep::fs::remote {
namespace {

// A server or proxy may quote the request in its message.
std::string WithoutKeys(std::string text) {
  for (const char* name : {"AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}) {
    const std::string secret = FirstVariable({name});
    if (!secret.empty()) absl::StrReplaceAll({{secret, "***"}}, &text);
  }
  return text;
}

absl::Status S3Error(const std::string& message, const Operation& operation) {
  const auto mentions = [&](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words,
                               [&](auto word) { return message.find(word) != message.npos; });
  };
  const auto error = [&](Failure failure, std::string_view advice) {
    return RemoteError(failure, operation, fmt::format("{}; {}", WithoutKeys(message), advice));
  };
  if (mentions({"Error NO_SUCH_KEY", "Error RESOURCE_NOT_FOUND"})) {
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  }
  if (mentions({"Error NO_SUCH_BUCKET", "allow_bucket_creation"})) {
    return RemoteError(Failure::kNotFound, operation, "the bucket does not exist; create it");
  }
  if (mentions({"ACCESS_DENIED", "ACCESS_KEY_ID", "SIGNATURE", "Token", "HTTP status 403"})) {
    return error(Failure::kDenied, "check the AWS credentials and the bucket's policy");
  }
  if (mentions({"NETWORK_CONNECTION",
                "SLOW_DOWN",
                "SlowDown",
                "THROTTLING",
                "SERVICE_UNAVAILABLE",
                "INTERNAL_FAILURE",
                "REQUEST_TIMEOUT",
                "HTTP status 5"})) {
    return error(Failure::kUnreachable,
                 "check the server and AWS_ENDPOINT_URL, or raise AWS_MAX_ATTEMPTS");
  }
  return error(Failure::kOther, "check AWS_REGION, AWS_ENDPOINT_URL and the bucket");
}

class S3Backoff final : public arrow::fs::S3RetryStrategy {
 public:
  explicit S3Backoff(int64_t max_attempts) : max_attempts_(max_attempts) {}

  bool ShouldRetry(const AWSErrorDetail& error, int64_t retries) override {
    return IsTransient(error) && retries + 1 < max_attempts_;
  }

  // The SDK also asks this about errors that it does not retry.
  int64_t CalculateDelayBeforeNextRetry(const AWSErrorDetail& error, int64_t retries) override {
    if (!ShouldRetry(error, retries)) return 0;
    const std::string text = fmt::format("S3: {} {}", error.exception_name, error.message);
    return NoteRetry(retries + 1, WithoutKeys(text)).count();
  }

 private:
  // The SDK does not know MinIO's names.
  static bool IsTransient(const AWSErrorDetail& error) {
    return error.should_retry || error.exception_name.starts_with("SlowDown") ||
           error.exception_name == "XMinioServerNotInitialized";
  }

  const int64_t max_attempts_;
};

void FinalizeAwsSdkAtExit() {
  static const pid_t owner = ::getpid();
  std::atexit([] {
    // A forked child would wait for threads that it does not have.
    if (::getpid() == owner) ARROW_UNUSED(arrow::fs::EnsureS3Finalized());
  });
}

// Arrow's binary packages look for certificates where the system that built them has them.
std::string FindCaFile() {
  constexpr char kSystemFile[] = "/etc/ssl/certs/ca-certificates.crt";
  const std::string file = FirstVariable({"AWS_CA_BUNDLE", "SSL_CERT_FILE"});
  return file.empty() && ::access(kSystemFile, R_OK) == 0 ? kSystemFile : file;
}

// Empty for Amazon's own servers.
absl::StatusOr<std::string> FindEndpoint() {
  std::string url = FirstVariable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  const Uri uri = SplitUri(url).value_or(Uri());
  const bool valid = (uri.scheme == "http" || uri.scheme == "https") && !uri.authority.empty() &&
                     uri.path.size() <= 1 && url.find('@') == std::string::npos;
  if (url.empty() || valid) return url;
  return MakeError(ErrorReason::kInvalidRequest,
                   "AWS_ENDPOINT_URL is not valid; set it to http://HOST:PORT or "
                   "https://HOST:PORT, without a path or credentials",
                   {{"field", "AWS_ENDPOINT_URL"}});
}

arrow::fs::S3Options MakeS3Options(const std::string& endpoint, int64_t max_attempts) {
  arrow::fs::S3Options options = arrow::fs::S3Options::Defaults();
  if (const std::optional<Uri> uri = SplitUri(endpoint)) {
    options.scheme = uri->scheme;
    options.endpoint_override = uri->authority;
  }
  options.region = FirstVariable({"AWS_REGION", "AWS_DEFAULT_REGION"});
  options.tls_ca_file_path = FindCaFile();
  options.retry_strategy = std::make_shared<S3Backoff>(max_attempts);
  options.connect_timeout = 10;
  options.request_timeout = 60;
  options.allow_delayed_open = true;                         // one request for a small file
  options.check_directory_existence_before_creation = true;  // ancestors may be read-only
  return options;
}

}  // namespace

std::string ArrowPath(const std::string& uri) { return uri.substr(uri.find("://") + 3); }

absl::Status FromS3(const arrow::Status& status, const Operation& operation) {
  if (status.ok()) return absl::OkStatus();
  const int error = arrow::internal::ErrnoFromStatus(status);
  if (error == ENOENT || error == ENOTDIR) {
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  }
  // The text before repeats the path, whose words must not be taken for the error's.
  const std::string& message = status.message();
  const size_t begin = message.rfind("': AWS Error");
  return S3Error(begin == std::string::npos ? message : message.substr(begin + 3), operation);
}

absl::StatusOr<std::unique_ptr<S3Client>> S3Client::Make() {
  const Operation operation{"connect to", "S3"};
  SKEP_ASSIGN_OR_RETURN(const int64_t max_attempts,
                        ParseMaxAttempts("AWS_MAX_ATTEMPTS", FirstVariable({"AWS_MAX_ATTEMPTS"})));
  SKEP_ASSIGN_OR_RETURN(const std::string endpoint, FindEndpoint());
  const bool owns_sdk = !arrow::fs::IsS3Initialized();  // a program that links Skep may own it
  if (owns_sdk) {
    // The SDK's log shows request headers.
    const arrow::fs::S3GlobalOptions quiet{.log_level = arrow::fs::S3LogLevel::Off};
    SKEP_RETURN_IF_ERROR(FromS3(arrow::fs::InitializeS3(quiet), operation));
  }
  auto made = arrow::fs::S3FileSystem::Make(MakeS3Options(endpoint, max_attempts));
  // Only now: the handler needs the static objects of Make, which must be destroyed after it runs.
  if (owns_sdk) FinalizeAwsSdkAtExit();
  SKEP_ASSIGN_OR_RETURN(auto arrow, FromS3(std::move(made), operation));
  return std::make_unique<S3Client>(std::move(arrow), max_attempts);
}

S3Client::S3Client(std::shared_ptr<arrow::fs::S3FileSystem> arrow, int64_t max_attempts)
    : arrow_(std::move(arrow)),
      max_attempts_(max_attempts),
      http_(arrow_->options().tls_ca_file_path) {}

absl::StatusOr<std::string> S3Client::Send(const Operation& operation,
                                           const std::string& method,
                                           const std::string& target) {
  const arrow::fs::S3Options options = arrow_->options();
  const std::string region = arrow_->region();
  std::string host = options.endpoint_override;
  if (host.empty()) {
    host = fmt::format("s3.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  }
  HttpRequest request{.method = method,
                      .url = fmt::format("{}://{}/{}", options.scheme, host, target),
                      .headers = {"x-amz-content-sha256: UNSIGNED-PAYLOAD"},
                      .aws_access_key = options.GetAccessKey(),
                      .aws_secret_key = options.GetSecretKey()};
  if (!request.aws_access_key.empty()) request.aws_region = region;
  if (const std::string token = options.GetSessionToken(); !token.empty()) {
    request.headers.push_back("x-amz-security-token: " + token);
  }
  for (int64_t attempt = 1;; ++attempt) {
    HttpResponse response = http_.Send(request);
    if (response.ok()) return std::move(response.body);
    if (response.status == 404) return RemoteError(Failure::kNotFound, operation, "it is gone");
    const std::string error = response.status == 0 ? "NETWORK_CONNECTION: " + response.error
                                                   : fmt::format("HTTP status {}", response.status);
    if (!response.transient || attempt == max_attempts_) return S3Error(error, operation);
    std::this_thread::sleep_for(NoteRetry(attempt, "S3: " + error));
  }
}

absl::Status S3Client::DeleteDirectoryMarker(const std::string& dir) {
  const Operation operation{"remove", dir, Access::kWrite};
  const auto marker = [](const std::string& path) { return UrlEncode(ArrowPath(path), "/") + "/"; };
  // Without a marker of its own, the parent would vanish with its last entry.
  if (const std::string parent = ParentPath(dir); parent != ParentPath(parent)) {
    SKEP_RETURN_IF_ERROR(Send(operation, "PUT", marker(parent)).status());
  }
  return Send(operation, "DELETE", marker(dir)).status();
}

void S3Client::AbortUploads(const std::string& path, bool is_directory) {
  const absl::Status status = TryAbortUploads(path, is_directory);
  if (status.ok()) return;
  Log(LogLevel::kWarn, "upload.left", {{"path", path}, {"error", MessageOf(status)}});
}

absl::Status S3Client::TryAbortUploads(const std::string& path, bool is_directory) {
  const Operation operation{"abort the uploads to", path, Access::kWrite};
  const Uri uri = SplitUri(path).value_or(Uri());
  const std::string prefix = std::string(uri.path.substr(1)) + (is_directory ? "/" : "");
  const std::string query = fmt::format("{}?prefix={}&uploads=", uri.authority, UrlEncode(prefix));
  // Each round aborts one page, so the next one lists from the start again.
  for (bool more = true; more;) {
    SKEP_ASSIGN_OR_RETURN(const std::string body, Send(operation, "GET", query));
    pugi::xml_document document;
    document.load_buffer(body.data(), body.size());
    const pugi::xml_node page = document.child("ListMultipartUploadsResult");
    bool aborted = false;
    for (const pugi::xml_node upload : page.children("Upload")) {
      const std::string_view key = upload.child_value("Key");
      if (is_directory ? !key.starts_with(prefix) : key != prefix) continue;
      const std::string target = fmt::format("{}/{}?uploadId={}",
                                             uri.authority,
                                             UrlEncode(key, "/"),
                                             UrlEncode(upload.child_value("UploadId")));
      const absl::Status status = Send(operation, "DELETE", target).status();
      if (!absl::IsNotFound(status)) SKEP_RETURN_IF_ERROR(status);
      aborted |= status.ok();
    }
    more = aborted && page.child("IsTruncated").text().as_bool();
  }
  return absl::OkStatus();
}

}  // namespace skep::fs::remote
