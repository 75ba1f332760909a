#include "storage/remote/hdfs/webhdfs_file_system.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"
#include "storage/remote/hdfs/webhdfs_client.h"
#include "storage/remote/hdfs/webhdfs_upload.h"
#include "storage/remote/ranged_file.h"
#include "storage/remote/remote_file_system.h"

namespace skep::fs::remote {
namespace {

class WebHdfs final : public RemoteFileSystem {
 public:
  explicit WebHdfs(WebHdfsClient::Options options) : client_(std::move(options)) {}

  Capabilities CapabilitiesAt(const std::string& /*path*/) override {
    return {.exclusive_create = true, .atomic_rename = true, .permissions = true};
  }

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override {
    const Operation operation{"list", dir};
    SKEP_ASSIGN_OR_RETURN(std::vector<DirEntry> entries, ListEntries(operation));
    // A file lists itself, without a name.
    if (!entries.empty() && entries.front().name.empty()) {
      return RemoteError(Failure::kNotFound, operation, "not a directory");
    }
    std::ranges::sort(entries, {}, &DirEntry::name);
    // A Router can list a mount point once for each page or subcluster.
    entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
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

  // The ACL includes the default entries, because only those reach new files.
  absl::StatusOr<Permissions> GetPermissions(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus status, GetStatus({"stat", path}));
    Permissions found{status.owner, status.group, status.mode};
    if (!status.has_acl) return found;
    SKEP_ASSIGN_OR_RETURN(const auto entries, Get({"stat", path}, "op=GETACLSTATUS", ParseHdfsAcl));
    found.acl = JoinText(entries, ",");
    for (const std::string& entry : entries) {
      if (entry.starts_with("default:")) continue;
      const std::string bits = entry.substr(entry.rfind(':') + 1);
      found.acl_floor &= (bits.starts_with('r') ? 06 : 0) | (bits.ends_with('x') ? 01 : 0);
    }
    return found;
  }

  absl::Status SetPermissions(const std::string& path, const Permissions& wanted) override {
    const Operation operation{"change the permissions of", path, Access::kWrite};
    const auto put = [&](const std::string& query) {
      return client_.Call({.operation = operation, .method = "PUT", .query = query}).status();
    };
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus status, GetStatus(operation));
    if (!wanted.group.empty() && wanted.group != status.group)
      SKEP_RETURN_IF_ERROR(put("op=SETOWNER&group=" + UrlEncode(wanted.group)));
    if (status.has_acl) SKEP_RETURN_IF_ERROR(put("op=REMOVEACL"));
    if (!wanted.acl.empty())
      SKEP_RETURN_IF_ERROR(put("op=MODIFYACLENTRIES&aclspec=" + UrlEncode(wanted.acl)));
    if (!wanted.owner.empty() && wanted.owner != status.owner)
      put("op=SETOWNER&owner=" + UrlEncode(wanted.owner)).IgnoreError();  // needs a superuser
    return put(fmt::format("op=SETPERMISSION&permission={:o}", wanted.mode & 01777));
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override {
    const Operation operation{"read", path};
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus status, GetStatus(operation));
    if (status.info.kind != EntryKind::kFile) {
      return RemoteError(Failure::kOther, operation, "not a file");
    }
    const std::string version = std::to_string(status.id);
    if (status.info.size > kMinFetchBytes) {
      return MakeRangedFile(path,
                            status.info.size,
                            version,
                            std::bind_front(&WebHdfs::ReadRange, this, operation, status));
    }
    // The NameNode's length leaves out what a writer has flushed to an open file, such as the
    // flush-length file of a Hive stream. Reading to the end finds it.
    SKEP_ASSIGN_OR_RETURN(std::string bytes,
                          client_.Call({.operation = operation,
                                        .query = "op=OPEN",
                                        .needs_length = path.ends_with("_flush_length")}));
    const int64_t size = std::ssize(bytes);
    if (size < status.info.size) {
      return RemoteError(Failure::kUnreachable, operation, "the response is too short; try again");
    }
    return MakeRangedFile(
        path, size, version, [bytes = std::move(bytes)](int64_t offset, std::span<char> out) {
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
    SKEP_RETURN_IF_ERROR(client_.RefuseHttpFs(operation));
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
  template <typename Reply>
  absl::StatusOr<Reply> Get(const Operation& operation,
                            const std::string& query,
                            std::optional<Reply> (*parse)(std::string_view)) {
    SKEP_ASSIGN_OR_RETURN(const std::string body,
                          client_.Call({.operation = operation, .query = query}));
    if (std::optional<Reply> reply = parse(body)) return *std::move(reply);
    return RemoteError(Failure::kOther,
                       operation,
                       "the response is not WebHDFS; check the NameNode's HTTP address");
  }

  absl::StatusOr<HdfsStatus> GetStatus(const Operation& operation) {
    return Get(operation, "op=GETFILESTATUS", ParseHdfsStatus);
  }

  // OPEN takes no condition, and its reply does not identify the file. So the file must still be
  // the same afterwards. One that has only grown keeps its id.
  absl::Status ReadRange(const Operation& operation,
                         const HdfsStatus& opened,
                         int64_t offset,
                         std::span<char> out) {
    const auto query = fmt::format("op=OPEN&offset={}&length={}", offset, out.size());
    absl::Status read =
        client_.Call({.operation = operation, .query = query, .into = out}).status();
    if (FaultOf(read) == StorageFault::kUnreachable) return read;
    SKEP_ASSIGN_OR_RETURN(const HdfsStatus now, GetStatus(operation));
    const bool is_same = now.id == opened.id && now.info.size >= opened.info.size &&
                         (now.id != 0 || now.info.modified == opened.info.modified);
    return is_same ? read : ReplacedError(operation);
  }

  absl::StatusOr<std::vector<DirEntry>> ListEntries(const Operation& operation) {
    if (lists_in_pages_) {
      auto entries = ListInPages(operation);
      if (ReasonOf(entries.status()) != ErrorReason::kNotSupported) return entries;
      lists_in_pages_ = false;
    }
    SKEP_ASSIGN_OR_RETURN(HdfsListing all, Get(operation, "op=LISTSTATUS", ParseHdfsListing));
    return std::move(all.entries);
  }

  absl::StatusOr<std::vector<DirEntry>> ListInPages(const Operation& operation) {
    std::vector<DirEntry> entries;
    for (std::string last;; last = entries.back().name) {
      const std::string query =
          "op=LISTSTATUS_BATCH" + (last.empty() ? "" : "&startAfter=" + UrlEncode(last));
      SKEP_ASSIGN_OR_RETURN(HdfsListing page, Get(operation, query, ParseHdfsListing));
      std::ranges::move(page.entries, std::back_inserter(entries));
      if (!page.more) return entries;
      if (entries.empty() || entries.back().name <= last) {
        return RemoteError(Failure::kOther, operation, "the listing does not advance");
      }
    }
  }

  absl::Status CheckAbsent(const Operation& operation) {
    const absl::Status found = GetStatus(operation).status();
    if (found.ok()) return RemoteError(Failure::kExists, operation, "it already exists");
    return IgnoreNotFound(found);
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
    const Operation operation{"remove", path, Access::kWrite};
    const std::string query = fmt::format("op=DELETE&recursive={}", recursive);
    return IgnoreNotFound(
        client_.Call({.operation = operation, .method = "DELETE", .query = query}).status());
  }

  WebHdfsClient client_;
  std::atomic<bool> lists_in_pages_ = true;  // a Router does not
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> MakeWebHdfs(const Uri& uri) {
  SKEP_ASSIGN_OR_RETURN(WebHdfsClient::Options options, WebHdfsClient::OptionsFor(uri));
  return std::make_unique<WebHdfs>(std::move(options));
}

}  // namespace skep::fs::remote
