#pragma once

// WebHDFS requests: authentication, redirects to DataNodes, retries and NameNode failover.

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/location.h"
#include "storage/remote/http_client.h"
#include "storage/remote/remote_error.h"

namespace skep::fs::remote {

struct WebHdfsRequest {
  Operation operation;
  std::string method = "GET";
  std::string query;  // "op=OPEN&offset=0", encoded
  // Added to the query once a DataNode may have acted on an earlier attempt.
  std::string retry_query;
  // As in HttpRequest. A request whose source has been read is not retried.
  std::string_view body;
  BodySource source;
  std::span<char> into;  // must be filled completely
};

// Thread-safe.
class WebHdfsClient {
 public:
  struct Options {
    std::vector<std::string> name_nodes;  // "http://HOST:PORT"
    std::string user;
    bool kerberos = false;
    int64_t max_attempts = 1;
    std::string ca_file;
  };

  // From the environment and Hadoop's configuration files.
  static absl::StatusOr<Options> OptionsFor(const Uri& uri);

  explicit WebHdfsClient(Options options);

  // Returns the body of the response. Errors: those of RemoteError.
  absl::StatusOr<std::string> Call(const WebHdfsRequest& request);

 private:
  struct Attempt;

  Attempt Try(const WebHdfsRequest& request, const std::string& name_node, bool repeat);
  absl::Status ErrorOf(const Operation& operation, const Attempt& attempt) const;

  const Options options_;
  HttpClient http_;
  std::atomic<size_t> active_ = 0;  // the NameNode to ask first
};

}  // namespace skep::fs::remote
