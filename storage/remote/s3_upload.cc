#include "storage/remote/s3_upload.h"

#include <utility>
#include <vector>

#include <arrow/buffer.h>
#include <arrow/io/interfaces.h>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::fs::remote {
namespace {

// Arrow sends parts in the background and would queue any number of them.
constexpr int64_t kMaxPartsInFlight = 4;

// The destructor of an open stream publishes what has been written so far.
void NeverDestroy(std::shared_ptr<arrow::io::OutputStream> stream) {
  static absl::Mutex mutex(absl::kConstInit);
  static auto* const streams = new std::vector<std::shared_ptr<arrow::io::OutputStream>>();
  const absl::MutexLock lock(&mutex);
  streams->push_back(std::move(stream));
}

class S3Upload final : public Upload {
 public:
  S3Upload(S3Client& client, std::string path, std::function<absl::Status()> may_publish)
      : client_(client),
        operation_{"write", std::move(path), Access::kWrite},
        may_publish_(std::move(may_publish)) {}

  ~S3Upload() override {
    if (stream_ == nullptr) return;
    if (stream_->closed()) {
      // After a failed Close, Arrow has forgotten the upload.
      if (parts_ > 0) client_.AbortUploads(operation_.path, /*is_directory=*/false);
      return;
    }
    ARROW_UNUSED(stream_->Flush());  // a part that arrived after the abort would stay
    const absl::Status aborted = FromS3(stream_->Abort(), operation_);
    if (aborted.ok()) return;
    Log(LogLevel::kWarn, "upload.left", {{"path", operation_.path}, {"error", MessageOf(aborted)}});
    NeverDestroy(std::move(stream_));
  }

  absl::Status Send(std::string part) override {
    if (parts_ > 0 && parts_ % kMaxPartsInFlight == 0) {
      SKEP_RETURN_IF_ERROR(FromS3(stream_->Flush(), operation_));
    }
    ++parts_;
    return Write(std::move(part));
  }

  absl::Status Finish(std::string rest) override {
    SKEP_RETURN_IF_ERROR(Write(std::move(rest)));
    SKEP_RETURN_IF_ERROR(may_publish_());
    SKEP_RETURN_IF_ERROR(FromS3(stream_->Close(), operation_));
    stream_.reset();
    return absl::OkStatus();
  }

 private:
  absl::Status Write(std::string bytes) {
    if (stream_ == nullptr) {
      SKEP_ASSIGN_OR_RETURN(
          stream_,
          FromS3(client_.arrow().OpenOutputStream(ArrowPath(operation_.path)), operation_));
    }
    return FromS3(stream_->Write(arrow::Buffer::FromString(std::move(bytes))), operation_);
  }

  S3Client& client_;
  const Operation operation_;
  const std::function<absl::Status()> may_publish_;
  std::shared_ptr<arrow::io::OutputStream> stream_;  // null before the first write and when done
  int64_t parts_ = 0;
};

}  // namespace

std::unique_ptr<Upload> StartS3Upload(S3Client& client,
                                      std::string path,
                                      std::function<absl::Status()> may_publish) {
  return std::make_unique<S3Upload>(client, std::move(path), std::move(may_publish));
}

}  // namespace skep::fs::remote
