#include "storage/remote/webhdfs_file_system.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/remote/ranged_file.h"
#include "storage/remote/remote_file_system.h"
#include "storage/remote/webhdfs_client.h"
#include "storage/remote/webhdfs_upload.h"

namespace skep::fs::remote {
namespace {

struct HdfsStatus {
  std::string name;
  FileInfo info;
  int mode = 0;
  int64_t id = 0;
  std::string owner;
};

HdfsStatus ParseHdfsStatus(const nlohmann::json& json) {
  const std::string type = json.at("type");
  return {.name = json.at("pathSuffix"),
          .info = {.kind = type == "FILE"        ? EntryKind::kFile
                           : type == "DIRECTORY" ? EntryKind::kDirectory
                                                 : EntryKind::kOther,
                   .size = json.at("length"),
                   .modified = Timestamp(
                       std::chrono::milliseconds(json.at("modificationTime").get<int64_t>()))},
          .mode = std::stoi(json.at("permission").get<std::string>(), nullptr, 8),
          .id = json.value("fileId", int64_t{0}),
          .owner = json.at("owner")};
}

class WebHdfs final : public RemoteFileSystem {
 public:
  explicit WebHdfs(WebHdfsClient::Options options) : client_(std::move(options)) {}

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override {
    const Operation operation{"list", dir};
    std::vector<DirEntry> entries;
    for (bool more = true; more;) {
      const std::string last = entries.empty() ? "" : entries.back().name;
      const std::string query =
          "op=LISTSTATUS_BATCH" + (last.empty() ? "" : "&startAfter=" + UrlEncode(last));
      SKEP_RETURN_IF_ERROR(
          CallAndParse({.operation = operation, .query = query}, [&](const nlohmann::json& json) {
            const nlohmann::json& page = json.at("DirectoryListing");
            for (const auto& item : page.at("partialListing").at("FileStatuses").at("FileStatus")) {
              HdfsStatus status = ParseHdfsStatus(item);
              entries.push_back({std::move(status.name), status.info.kind});
            }
            more = page.at("remainingEntries").get<int64_t>() > 0;
          }));
      if (more && (entries.empty() || entries.back().name == last)) {
        return RemoteError(Failure::kOther, operation, "the listing does not advance");
      }
    }
    // A file lists itself, without a name.
    if (!entries.empty() && entries.front().name.empty()) {
      return RemoteError(Failure::kNotFound, operation, "not a directory");
    }
    std::ranges::sort(entries, {}, &DirEntry::name);
    return entries;
  }

  absl::StatusOr<FileInfo> Stat(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus status, GetStatus({"stat", path}));
    return status.info;
  }

  absl::StatusOr<std::string> Owner(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(HdfsStatus status, GetStatus({"stat", path}));
    return std::move(status.owner);
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override {
    const Operation operation{"read", path};
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus status, GetStatus(operation));
    if (status.info.kind != EntryKind::kFile) {
      return RemoteError(Failure::kOther, operation, "not a file");
    }
    if (status.info.size > kMinFetchBytes) {
      return MakeRangedFile(
          path, status.info.size, [this, operation](int64_t offset, std::span<char> out) {
            const auto query = fmt::format("op=OPEN&offset={}&length={}", offset, out.size());
            return client_.Call({.operation = operation, .query = query, .into = out}).status();
          });
    }
    // The NameNode's length leaves out what a writer has flushed to an open file, such as the
    // flush-length file of a Hive stream. Reading to the end finds it.
    SKEP_ASSIGN_OR_RETURN(std::string bytes,
                          client_.Call({.operation = operation, .query = "op=OPEN"}));
    const int64_t size = std::ssize(bytes);
    if (size < status.info.size) {
      return RemoteError(Failure::kUnreachable, operation, "the response is too short; try again");
    }
    return MakeRangedFile(
        path, size, [bytes = std::move(bytes)](int64_t offset, std::span<char> out) {
          bytes.copy(out.data(), out.size(), static_cast<size_t>(offset));
          return absl::OkStatus();
        });
  }

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    SKEP_RETURN_IF_ERROR(CheckAbsent({"create", path, Access::kWrite}));
    const Operation operation{"create a file in", ParentPath(path), Access::kWrite};
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus parent, GetStatus(operation));
    if (parent.info.kind != EntryKind::kDirectory) {
      return RemoteError(Failure::kNotFound, operation, "not a directory");
    }
    const bool sticky = (parent.mode & 01000) != 0;
    const int mode = 0600 | (parent.mode & (sticky ? 0044 : 0066));
    return MakeUploadedFile(path, StartWebHdfsUpload(client_, path, mode));
  }

  absl::Status CreateDirectories(const std::string& dir) override {
    return EnsureDirectory(dir).status();
  }

  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override {
    const Operation operation{"rename", from, Access::kWrite};
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus source, GetStatus(operation));
    // Without the option, a rename onto a directory moves the source into it.
    const std::string query =
        "op=RENAME&renameoptions=NONE&destination=" + UrlEncode(SplitUri(to).value_or(Uri()).path);
    const auto reply = client_.Call({.operation = operation, .method = "PUT", .query = query});
    if (reply.ok() && reply->empty()) return absl::OkStatus();
    // An attempt whose reply was lost may have succeeded.
    const absl::StatusOr<HdfsStatus> target = GetStatus({"stat", to});
    if (target.ok()) {
      if (source.id != 0 && target->id == source.id) return absl::OkStatus();
      return RemoteError(Failure::kExists, {"rename to", to}, "it already exists");
    }
    if (!reply.ok()) return reply.status();
    return RemoteError(Failure::kOther, operation, "the server refused; see its log");
  }

  absl::Status RemoveFile(const std::string& path) override { return Delete(path, false); }
  absl::Status RemoveTree(const std::string& path) override { return Delete(path, true); }
  absl::Status RemoveEmptyDirectory(const std::string& dir) override { return Delete(dir, false); }

 private:
  template <typename Parse>
  absl::Status CallAndParse(const WebHdfsRequest& request, const Parse& parse) {
    SKEP_ASSIGN_OR_RETURN(const std::string body, client_.Call(request));
    try {
      parse(nlohmann::json::parse(body));
      return absl::OkStatus();
    } catch (const std::exception&) {
      return RemoteError(Failure::kOther,
                         request.operation,
                         "the response is not WebHDFS; check the NameNode's HTTP address");
    }
  }

  absl::StatusOr<HdfsStatus> GetStatus(const Operation& operation) {
    HdfsStatus status;
    SKEP_RETURN_IF_ERROR(CallAndParse(
        {.operation = operation, .query = "op=GETFILESTATUS"},
        [&](const nlohmann::json& json) { status = ParseHdfsStatus(json.at("FileStatus")); }));
    return status;
  }

  absl::Status CheckAbsent(const Operation& operation) {
    const absl::Status found = GetStatus(operation).status();
    if (found.ok()) return RemoteError(Failure::kExists, operation, "it already exists");
    return absl::IsNotFound(found) ? absl::OkStatus() : found;
  }

  // Returns the directory's mode.
  absl::StatusOr<int> EnsureDirectory(const std::string& dir) {
    const Operation operation{"create", dir, Access::kWrite};
    const absl::StatusOr<HdfsStatus> found = GetStatus(operation);
    if (found.ok()) {
      if (found->info.kind == EntryKind::kDirectory) return found->mode;
      return RemoteError(Failure::kExists, operation, "a file has that name");
    }
    if (!absl::IsNotFound(found.status()) || ParentPath(dir) == dir) return found.status();
    SKEP_ASSIGN_OR_RETURN(const int parent_mode, EnsureDirectory(ParentPath(dir)));
    const int mode = parent_mode | 0700;
    const std::string query = fmt::format("op=MKDIRS&permission={:o}", mode);
    SKEP_RETURN_IF_ERROR(
        client_.Call({.operation = operation, .method = "PUT", .query = query}).status());
    return mode;
  }

  absl::Status Delete(const std::string& path, bool recursive) {
    const absl::Status status =
        client_
            .Call({.operation = {"remove", path, Access::kWrite},
                   .method = "DELETE",
                   .query = fmt::format("op=DELETE&recursive={}", recursive)})
            .status();
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

  WebHdfsClient client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> MakeWebHdfs(const Uri& uri) {
  SKEP_ASSIGN_OR_RETURN(WebHdfsClient::Options options, WebHdfsClient::OptionsFor(uri));
  return std::make_unique<WebHdfs>(std::move(options));
}

}  // namespace skep::fs::remote
