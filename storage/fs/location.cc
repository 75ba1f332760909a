#include "storage/fs/location.h"

#include <algorithm>
#include <array>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"

namespace skep::fs {
namespace {

constexpr std::array<std::string_view, 3> kS3Schemes = {"s3", "s3a", "s3n"};
constexpr std::array<std::string_view, 3> kHdfsSchemes = {"hdfs", "webhdfs", "swebhdfs"};

bool IsMadeOf(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(c) || punctuation.find(c) != std::string_view::npos;
  });
}

bool IsHostAndPort(std::string_view authority) {
  const size_t colon = authority.rfind(':');
  if (colon != std::string_view::npos && !authority.ends_with(']')) {
    const int64_t port = ParseInt64(authority.substr(colon + 1)).value_or(0);
    if (port < 1 || port > 65535) return false;
    authority = authority.substr(0, colon);
  }
  if (authority.starts_with('[') && authority.ends_with(']')) {
    return IsMadeOf(authority.substr(1, authority.size() - 2), ":.");
  }
  return IsMadeOf(authority, ".-_");
}

// A secret key may contain slashes, so the '@' is not always in the authority.
bool HasCredentials(const Uri& uri) {
  // Azure writes CONTAINER@ACCOUNT.
  const bool is_azure = uri.scheme.starts_with("abfs") || uri.scheme.starts_with("wasb");
  if (is_azure && uri.authority.find(':') == std::string_view::npos) return false;
  return uri.authority.find('@') != std::string_view::npos ||
         (uri.authority.find(':') != std::string_view::npos &&
          uri.path.find('@') != std::string_view::npos &&
          (!IsHostAndPort(uri.authority) || std::ranges::count(kS3Schemes, uri.scheme) > 0));
}

// Empty if there is none.
std::string_view FindUriProblem(const Uri& uri, const std::string& scheme) {
  if (HasCredentials(uri)) {
    return "contains credentials; remove them, and set AWS_ACCESS_KEY_ID and "
           "AWS_SECRET_ACCESS_KEY, or HADOOP_USER_NAME";
  }
  if (std::ranges::count(kS3Schemes, scheme) > 0) {
    if (IsMadeOf(uri.authority, ".-_")) return "";
    return "has no valid bucket; write s3://BUCKET/PATH, and name a server in AWS_ENDPOINT_URL";
  }
  if (std::ranges::count(kHdfsSchemes, scheme) > 0) {
    if (IsHostAndPort(uri.authority)) return "";
    return "has no valid NameNode; write hdfs://HOST:PORT/PATH or hdfs://NAMESERVICE/PATH";
  }
  return "is on an unsupported filesystem; use a local path, s3://, s3a://, hdfs://, webhdfs:// or "
         "swebhdfs://";
}

}  // namespace

std::optional<Uri> SplitUri(std::string_view location) {
  if (location.starts_with('/')) return std::nullopt;
  const size_t end = location.find("://");
  if (end == std::string_view::npos || !IsMadeOf(location.substr(0, end), "+-")) {
    return std::nullopt;
  }
  const std::string_view rest = location.substr(end + 3);
  const size_t slash = std::min(rest.find('/'), rest.size());
  return Uri{location.substr(0, end), rest.substr(0, slash), rest.substr(slash)};
}

bool IsObjectStore(std::string_view location) {
  const std::optional<Uri> uri = SplitUri(location);
  return uri && std::ranges::count(kS3Schemes, AsciiLower(uri->scheme)) > 0;
}

absl::StatusOr<std::string> NormalizeLocation(std::string_view given) {
  const std::string location = PathOfLocation(given);
  const std::optional<Uri> uri = SplitUri(location);
  if (!uri) return NormalizePath(location);
  const std::string scheme = AsciiLower(uri->scheme);
  if (const std::string_view problem = FindUriProblem(*uri, scheme); !problem.empty()) {
    const std::string shown = PrintableLocation(location);
    return MakeError(ErrorReason::kLocationNotAllowed,
                     fmt::format("location '{}' {}", shown, problem),
                     {{"path", shown}});
  }
  const std::string root = fmt::format("{}://{}", scheme, uri->authority);
  const absl::StatusOr<std::string> path = NormalizePath(uri->path.empty() ? "/" : uri->path);
  if (!path.ok()) return Annotate(path.status(), root);
  return *path == "/" ? root : root + *path;
}

absl::StatusOr<std::string> NormalizeExternalLocation(std::string_view given) {
  const std::string scheme = AsciiLower(SplitUri(given).value_or(Uri{"file"}).scheme);
  const bool known = scheme == "file" || std::ranges::count(kS3Schemes, scheme) > 0 ||
                     std::ranges::count(kHdfsSchemes, scheme) > 0;
  if (known || Printable(given) != given) return NormalizeLocation(given);
  return std::string(given.substr(0, given.find_last_not_of('/') + 1));
}

bool IsInsideAny(std::span<const std::string> roots, const std::string& location) {
  return std::ranges::any_of(roots,
                             [&](const std::string& root) { return IsInside(root, location); });
}

std::string AbsoluteLocation(std::string_view directory, std::string_view given) {
  std::string location = PathOfLocation(given);
  if (location.empty() || location.starts_with('/') || IsUri(location)) return location;
  return JoinPath(directory, location);
}

std::string PrintableLocation(std::string_view location) {
  const std::optional<Uri> uri = SplitUri(location);
  if (!uri || !HasCredentials(*uri)) return Printable(location);
  return Printable(fmt::format("{}://***{}", uri->scheme, location.substr(location.rfind('@'))));
}

std::optional<Timestamp> DirectoryTime(FileSystem& fs, const std::string& dir) {
  if (!IsObjectStore(dir)) {
    const absl::StatusOr<FileInfo> info = fs.Stat(dir);
    return info.ok() ? std::optional(info->modified) : std::nullopt;
  }
  std::optional<Timestamp> newest;
  for (const DirEntry& entry : fs.List(dir).value_or(std::vector<DirEntry>())) {
    if (entry.kind != EntryKind::kFile) continue;
    const absl::StatusOr<FileInfo> info = fs.Stat(JoinPath(dir, entry.name));
    if (info.ok()) newest = std::max(newest.value_or(info->modified), info->modified);
  }
  return newest;
}

}  // namespace skep::fs
