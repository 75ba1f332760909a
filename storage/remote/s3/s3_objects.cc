#include "storage/remote/s3/s3_objects.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>
#include <pugixml.hpp>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::fs::remote {
namespace {

constexpr size_t kMaxKeysPerDelete = 1000;

// S3 answers 403 for a missing object if it finds no permission to list the bucket, and a
// permission that is limited to a prefix may not count.
bool ListingLacksKey(S3Client& client, const Operation& operation, const std::string& key) {
  const absl::StatusOr<ObjectListing> first =
      ListS3Objects(client, operation, key, ListScope::kFirstKey);
  return first.ok() && std::ranges::count(first->objects, key, &ObjectListing::Object::key) == 0;
}

}  // namespace

absl::StatusOr<S3Object> HeadS3Object(S3Client& client, const Operation& operation) {
  const std::string key = ObjectKey(operation.path);
  if (key.empty()) return NoSuchFile(operation);
  const auto reply = client.Send({.operation = operation, .method = "HEAD", .key = key});
  if (IsDenied(reply.status()) && ListingLacksKey(client, operation, key))
    return NoSuchFile(operation);
  SKEP_RETURN_IF_ERROR(reply.status());
  S3Object object;
  object.info.size = ParseInt64(reply->Header("content-length")).value_or(-1);
  object.info.version = reply->Header("etag");
  if (object.info.size < 0) return MalformedReply(operation);
  if (object.info.size == 0 &&
      reply->Header("content-type").starts_with("application/x-directory")) {
    object.info.kind = EntryKind::kDirectory;
  }
  object.info.modified = ParseTime(kHttpTimeFormat, reply->Header("last-modified"));
  // Reading an object moves it back to the dearest of the intelligent tiers.
  for (const char* cold : {"STANDARD_IA",
                           "ONEZONE_IA",
                           "INTELLIGENT_TIERING",
                           "GLACIER_IR",
                           "GLACIER",
                           "DEEP_ARCHIVE"})
    object.info.is_cold |= reply->Header("x-amz-storage-class") == cold;
  if (reply->headers.contains(kS3KmsKeyHeader)) {
    for (const char* name : {kS3EncryptionHeader, kS3KmsKeyHeader}) {
      object.encryption[name] = reply->Header(name);
    }
  }
  return object;
}

absl::Status ConfirmS3Object(S3Client& client, const Operation& operation, int64_t size) {
  const absl::StatusOr<S3Object> object = HeadS3Object(client, operation);
  if (object.ok() ? object->info.size == size : !absl::IsNotFound(object.status())) {
    return object.status();
  }
  const std::string found =
      object.ok() ? fmt::format("has {} of {} bytes", object->info.size, size) : "does not exist";
  return RemoteError(
      Failure::kOther, operation, fmt::format("the object {} after the write; try again", found));
}

absl::StatusOr<ObjectListing> ListS3Objects(S3Client& client,
                                            const Operation& operation,
                                            const std::string& prefix,
                                            ListScope scope,
                                            const std::string& after,
                                            const KeyVisit& visit) {
  S3Request request{.operation = operation,
                    .query = {{"list-type", "2"}, {"prefix", prefix}},
                    .result = "ListBucketResult"};
  if (scope != ListScope::kTree) request.query["delimiter"] = "/";
  if (scope == ListScope::kFirstKey) request.query["max-keys"] = "1";
  if (visit) request.query["start-after"] = prefix + after;
  return ListPages(operation, scope, [&](const std::string& token) -> ListedPage {
    if (!token.empty()) request.query["continuation-token"] = token;
    const absl::StatusOr<HttpResponse> reply = client.Send(request);
    // Some compatible servers answer NoSuchKey if nothing has the prefix.
    if (absl::IsNotFound(reply.status()))
      return token.empty() ? std::optional(ObjectListing()) : std::nullopt;
    SKEP_RETURN_IF_ERROR(reply.status());
    std::optional<ObjectListing> page = ParseS3Listing(reply->body, prefix);
    if (!page || !visit) return page;
    for (const ObjectListing::Object& object : std::exchange(page->objects, {})) {
      if (!visit(std::string_view{object.key}.substr(prefix.size()))) return ObjectListing();
    }
    return page;
  });
}

absl::Status CopyS3Object(S3Client& client, const std::string& from, const Operation& operation) {
  SKEP_ASSIGN_OR_RETURN(const S3Object source, HeadS3Object(client, {"copy", from}));
  const HttpFields& configured = client.settings().encryption;
  S3Request request{.operation = operation,
                    .method = "PUT",
                    .key = ObjectKey(operation.path),
                    .headers = configured.empty() ? source.encryption : configured,
                    .result = "CopyObjectResult"};
  request.headers["x-amz-copy-source"] = UrlEncode(S3Path(from), "/");
  SKEP_RETURN_IF_ERROR(client.Send(request).status());
  return ConfirmS3Object(client, operation, source.info.size);
}

absl::Status DeleteS3Objects(S3Client& client,
                             const Operation& operation,
                             std::span<const ObjectListing::Object> objects) {
  while (!objects.empty()) {
    const auto batch = objects.first(std::min(objects.size(), kMaxKeysPerDelete));
    objects = objects.subspan(batch.size());
    pugi::xml_document document;
    pugi::xml_node root = document.append_child("Delete");
    root.append_child("Quiet").text() = true;
    for (const ObjectListing::Object& object : batch) {
      root.append_child("Object").append_child("Key").text() = object.key.c_str();
    }
    std::ostringstream body;
    document.save(body, "", pugi::format_raw);
    SKEP_RETURN_IF_ERROR(client
                             .Send({.operation = operation,
                                    .method = "POST",
                                    .query = {{"delete", ""}},
                                    .headers = {{"content-type", "application/xml"}},
                                    .body = body.view(),
                                    .result = "DeleteResult"})
                             .status());
  }
  return absl::OkStatus();
}

}  // namespace skep::fs::remote
