#include "storage/remote/gcs/gcs_upload.h"

#include <future>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::fs::remote {
namespace {

// One part is sent while the next is filled. Together they take the memory of S3's five.
constexpr size_t kLaterPartBytes = kUploadPartBytes * 5 / 2;
static_assert((kUploadPartBytes | kLaterPartBytes) % (256 << 10) == 0,
              "Google demands this of each part but the last");

class GcsUpload final : public Upload {
 public:
  GcsUpload(GcsClient& client, Operation operation, std::string key, Check may_publish)
      : client_(client),
        operation_(std::move(operation)),
        key_(std::move(key)),
        may_publish_(std::move(may_publish)) {}

  // NOLINTNEXTLINE(bugprone-exception-escape): only for want of memory
  ~GcsUpload() override {
    AwaitPart().IgnoreError();
    if (!session_.empty())
      client_.Try({.operation = operation_, .method = "DELETE", .target = session_}).IgnoreError();
  }

  size_t part_bytes() const override { return size_ == 0 ? kUploadPartBytes : kLaterPartBytes; }

  // The parts must arrive in order.
  absl::Status Send(std::string part) override {
    checksum_ = Crc32c(part, checksum_);
    SKEP_RETURN_IF_ERROR(session_.empty() ? Begin() : AwaitPart());
    const int64_t offset = std::exchange(size_, size_ + std::ssize(part));
    in_flight_ = std::async(std::launch::async, [this, offset, part = std::move(part)] {
      return PutPart(offset, part, false);
    });
    return absl::OkStatus();
  }

  absl::Status Finish(std::string rest) override {
    checksum_ = Crc32c(rest, checksum_);
    SKEP_RETURN_IF_ERROR(AwaitPart());
    SKEP_RETURN_IF_ERROR(may_publish_());
    SKEP_RETURN_IF_ERROR(session_.empty() ? PutWhole(std::move(rest)) : PutPart(size_, rest, true));
    session_.clear();
    return absl::OkStatus();
  }

 private:
  GcsRequest Creation(const char* type) const {
    return {.operation = operation_,
            .method = "POST",
            .target = "/upload/storage/v1" + GcsResource(operation_.path),
            .query = {{"uploadType", type}, {"name", key_}, {"ifGenerationMatch", "0"}}};
  }

  nlohmann::json Metadata() const {
    return {{"name", key_}, {"metadata", {{kWriterIdName, writer_}}}};
  }

  // Big-endian, in base64.
  std::string Checksum() const {
    std::string bytes;
    for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(checksum_ >> shift);
    return Base64Encode(bytes);
  }

  absl::Status PutWhole(std::string body) {
    nlohmann::json metadata = Metadata();
    metadata["crc32c"] = Checksum();
    const std::string boundary = MakeWriterId();
    body.insert(0,
                fmt::format("--{0}\r\nContent-Type: application/json\r\n\r\n{1}\r\n--{0}\r\n"
                            "Content-Type: application/octet-stream\r\n\r\n",
                            boundary,
                            metadata.dump()));
    body += fmt::format("\r\n--{}--\r\n", boundary);
    GcsRequest request = Creation("multipart");
    request.headers["content-type"] = "multipart/related; boundary=" + boundary;
    request.body = body;
    SKEP_ASSIGN_OR_RETURN(const auto reply, client_.Try(request));
    return client_.StatusOfCreation(operation_, reply, writer_);
  }

  absl::Status Begin() {
    const std::string metadata = Metadata().dump();
    GcsRequest request = Creation("resumable");
    request.headers["content-type"] = "application/json";
    request.body = metadata;
    SKEP_ASSIGN_OR_RETURN(const auto reply, client_.Send(request));
    // The token goes only to the configured host.
    const std::string location = reply.Header("location");
    session_ = SplitUri(location).value_or(Uri()).path;
    return session_.empty() ? MalformedReply(operation_) : absl::OkStatus();
  }

  // Google may keep only the start of a part. It ignores bytes that it has already.
  absl::Status PutPart(int64_t offset, std::string_view bytes, bool is_last) {
    const int64_t end = offset + std::ssize(bytes);
    GcsRequest request{.operation = operation_, .method = "PUT", .target = session_};
    if (is_last) request.headers["x-goog-hash"] = "crc32c=" + Checksum();
    for (int stalls = 0; stalls < 3;) {
      request.body = bytes.substr(bytes.size() - static_cast<size_t>(end - offset));
      request.headers["content-range"] =
          fmt::format("bytes {}/{}",
                      offset == end ? "*" : fmt::format("{}-{}", offset, end - 1),
                      is_last ? std::to_string(end) : "*");
      SKEP_ASSIGN_OR_RETURN(const auto reply, client_.Try(request));
      if (reply.status != 308) {
        if (!is_last && reply.ok()) break;
        return client_.StatusOfCreation(operation_, reply, writer_);
      }
      const std::string range = reply.Header("range");  // "bytes=0-LAST"
      const int64_t last = ParseInt64(range.substr(range.find('-') + 1)).value_or(-1);
      if (last < offset - 1 || last >= end) break;
      stalls += last < offset ? 1 : 0;
      offset = last + 1;
      if (offset == end && !is_last) return absl::OkStatus();
    }
    return RemoteError(Failure::kOther, operation_, "the upload does not advance; try again");
  }

  absl::Status AwaitPart() { return in_flight_.valid() ? in_flight_.get() : absl::OkStatus(); }

  GcsClient& client_;
  const Operation operation_;
  const std::string key_;
  const Check may_publish_;
  const std::string writer_ = MakeWriterId();
  std::string session_;  // the path and query of the resumable upload, while there is one
  int64_t size_ = 0;
  uint32_t checksum_ = 0;
  std::future<absl::Status> in_flight_;
};

}  // namespace

std::unique_ptr<Upload> StartGcsUpload(GcsClient& client,
                                       Operation operation,
                                       std::string key,
                                       Check may_publish) {
  return std::make_unique<GcsUpload>(
      client, std::move(operation), std::move(key), std::move(may_publish));
}

}  // namespace skep::fs::remote
