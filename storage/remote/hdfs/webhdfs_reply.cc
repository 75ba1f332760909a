#include "storage/remote/hdfs/webhdfs_reply.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <nlohmann/json.hpp>

namespace skep::fs::remote {
namespace {

using nlohmann::json;

// `convert` may throw.
template <typename Result>
std::optional<Result> ParseJson(std::string_view body, Result (*convert)(const json&)) {
  try {
    return convert(json::parse(body));
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

// The upper limit keeps sums and conversions of lengths and times from overflowing.
int64_t CountOf(const json& value) {
  constexpr uint64_t kMaxCount = uint64_t{1} << 53;
  if (value.is_number_unsigned() && value.get<uint64_t>() <= kMaxCount) return value;
  throw std::out_of_range("not a count");
}

HdfsStatus StatusOf(const json& item) {
  const std::string type = item.at("type");
  HdfsStatus status{.name = item.at("pathSuffix"),
                    .info = {.kind = type == "FILE"        ? EntryKind::kFile
                                     : type == "DIRECTORY" ? EntryKind::kDirectory
                                                           : EntryKind::kOther,
                             .size = CountOf(item.at("length"))},
                    .mode = std::stoi(item.at("permission").get<std::string>(), nullptr, 8) & 07777,
                    .owner = item.at("owner"),
                    .group = item.value("group", ""),
                    .has_acl = item.value("aclBit", false)};
  if (const json& time = item.at("modificationTime"); time.is_number_unsigned()) {
    status.info.modified = Timestamp(std::chrono::milliseconds(CountOf(time)));
  }
  if (const auto id = item.find("fileId"); id != item.end() && id->is_number_integer()) {
    status.id = *id;
  }
  return status;
}

HdfsListing ListingOf(const json& root) {
  HdfsListing listing;
  const json* statuses = &root;
  if (const auto page = root.find("DirectoryListing"); page != root.end()) {
    statuses = &page->at("partialListing");
    listing.more = CountOf(page->at("remainingEntries")) > 0;
  }
  for (const json& item :
       statuses->at("FileStatuses").at("FileStatus").get_ref<const json::array_t&>()) {
    HdfsStatus status = StatusOf(item);
    if (status.name == "." || status.name == ".." || status.name.find('/') != std::string::npos) {
      throw std::invalid_argument("not a file name");
    }
    listing.entries.push_back({std::move(status.name), status.info.kind});
  }
  return listing;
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

HdfsException ExceptionOf(const json& root) {
  const json& remote = root.at("RemoteException");
  HdfsException exception{.name = remote.at("exception")};
  if (const auto message = remote.find("message");
      message != remote.end() && message->is_string()) {
    exception.message = WithoutTokens(*message);
  }
  return exception;
}

}  // namespace

std::optional<HdfsStatus> ParseHdfsStatus(std::string_view body) {
  return ParseJson<HdfsStatus>(body,
                               [](const json& root) { return StatusOf(root.at("FileStatus")); });
}

std::optional<HdfsListing> ParseHdfsListing(std::string_view body) {
  return ParseJson(body, ListingOf);
}

std::optional<std::vector<std::string>> ParseHdfsAcl(std::string_view body) {
  return ParseJson<std::vector<std::string>>(body, [](const json& root) {
    return root.at("AclStatus").at("entries").get<std::vector<std::string>>();
  });
}

std::optional<HdfsException> ParseHdfsException(std::string_view body) {
  return ParseJson(body, ExceptionOf);
}

std::optional<std::string> ParseHdfsToken(std::string_view body) {
  return ParseJson<std::string>(
      body, [](const json& root) { return root.at("Token").at("urlString").get<std::string>(); });
}

std::optional<std::string> ParseNameNodeState(std::string_view body) {
  return ParseJson<std::string>(body, [](const json& root) {
    const json& beans = root.at("beans");
    return beans.empty() ? "" : beans.at(0).at("State").get<std::string>();
  });
}

}  // namespace skep::fs::remote
