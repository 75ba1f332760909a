#include "storage/remote/s3_objects.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <pugixml.hpp>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::fs::remote {
namespace {

constexpr size_t kMaxKeysPerDelete = 1000;

absl::Status MalformedS3Reply(const Operation& operation) {
  return RemoteError(
      Failure::kOther, operation, "the reply is malformed; check the server at AWS_ENDPOINT_URL");
}

// S3 answers 403 for a missing object if it finds no permission to list the bucket, and a
// permission that is limited to a prefix may not count.
bool ListingLacksKey(S3Client& client, const Operation& operation, const std::string& key) {
  const absl::StatusOr<S3Listing> first = ListS3Objects(client, operation, key, S3Scope::kFirstKey);
  return first.ok() && std::ranges::count(first->objects, key, &S3Listing::Object::key) == 0;
}

}  // namespace

absl::StatusOr<S3Object> HeadS3Object(S3Client& client, const Operation& operation) {
  const std::string key = S3Key(operation.path);
  const auto absent = [&] {
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  };
  if (key.empty()) return absent();
  const auto reply = client.Send({.operation = operation, .method = "HEAD", .key = key});
  if (IsDenied(reply.status()) && ListingLacksKey(client, operation, key)) return absent();
  SKEP_RETURN_IF_ERROR(reply.status());
  S3Object object{.info = {.size = ParseInt64(reply->Header("content-length")).value_or(-1)}};
  if (object.info.size < 0) return MalformedS3Reply(operation);
  if (object.info.size == 0 &&
      reply->Header("content-type").starts_with("application/x-directory")) {
    object.info.kind = EntryKind::kDirectory;
  }
  if (absl::Time time; absl::ParseTime(
          "%a, %d %b %Y %H:%M:%S GMT", reply->Header("last-modified"), &time, nullptr)) {
    object.info.modified = Timestamp(std::chrono::milliseconds(absl::ToUnixMillis(time)));
  }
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

absl::StatusOr<S3Listing> ListS3Objects(S3Client& client,
                                        const Operation& operation,
                                        const std::string& prefix,
                                        S3Scope scope) {
  S3Request request{.operation = operation,
                    .query = {{"list-type", "2"}, {"prefix", prefix}},
                    .result = "ListBucketResult"};
  if (scope != S3Scope::kTree) request.query["delimiter"] = "/";
  if (scope == S3Scope::kFirstKey) request.query["max-keys"] = "1";
  S3Listing all;
  for (std::set<std::string> tokens;;) {
    SKEP_ASSIGN_OR_RETURN(const HttpResponse reply, client.Send(request));
    std::optional<S3Listing> page = ParseS3Listing(reply.body, prefix);
    if (!page || !tokens.insert(page->next_token).second) return MalformedS3Reply(operation);
    std::ranges::move(page->objects, std::back_inserter(all.objects));
    std::ranges::move(page->prefixes, std::back_inserter(all.prefixes));
    const bool found = !all.objects.empty() || !all.prefixes.empty();
    if (page->next_token.empty() || (scope == S3Scope::kFirstKey && found)) return all;
    request.query["continuation-token"] = page->next_token;
  }
}

absl::Status CopyS3Object(S3Client& client, const std::string& from, const Operation& operation) {
  SKEP_ASSIGN_OR_RETURN(const S3Object source, HeadS3Object(client, {"copy", from}));
  const S3Fields& configured = client.settings().encryption;
  S3Request request{.operation = operation,
                    .method = "PUT",
                    .key = S3Key(operation.path),
                    .headers = configured.empty() ? source.encryption : configured,
                    .result = "CopyObjectResult"};
  request.headers["x-amz-copy-source"] = UrlEncode(S3Path(from), "/");
  SKEP_RETURN_IF_ERROR(client.Send(request).status());
  return ConfirmS3Object(client, operation, source.info.size);
}

absl::Status DeleteS3Objects(S3Client& client,
                             const Operation& operation,
                             std::span<const S3Listing::Object> objects) {
  while (!objects.empty()) {
    const auto batch = objects.first(std::min(objects.size(), kMaxKeysPerDelete));
    objects = objects.subspan(batch.size());
    pugi::xml_document document;
    pugi::xml_node root = document.append_child("Delete");
    root.append_child("Quiet").text() = true;
    for (const S3Listing::Object& object : batch) {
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
