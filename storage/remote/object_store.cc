#include "storage/remote/object_store.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <iterator>
#include <set>
#include <utility>

#include "storage/base/random.h"
#include "storage/base/status_macros.h"
#include "storage/fs/location.h"

namespace skep::fs::remote {
namespace {

class DeferredCopy final : public Upload {
 public:
  DeferredCopy(Check may_publish, std::function<absl::Status()> copy)
      : may_publish_(std::move(may_publish)), copy_(std::move(copy)) {}

  absl::Status Send(std::string /*part*/) override {
    return absl::InternalError("a copy cannot be appended to");
  }

  absl::Status Finish(std::string rest) override {
    SKEP_RETURN_IF_ERROR(rest.empty() ? may_publish_() : Send(std::move(rest)));
    return copy_();
  }

 private:
  const Check may_publish_;
  const std::function<absl::Status()> copy_;
};

}  // namespace

std::string ObjectKey(std::string_view uri) {
  const std::string_view path = SplitUri(uri).value_or(Uri()).path;
  return std::string(path.empty() ? path : path.substr(1));
}

absl::Status SendSideBySide(size_t count, const std::function<absl::Status(size_t)>& send) {
  constexpr size_t kMaxThreads = 8;
  std::atomic<size_t> next = 0;
  const auto send_all = [&] {
    absl::Status status;
    for (size_t i = next++; i < count; i = next++) {
      status = send(i);
      if (!status.ok()) next = count;
    }
    return status;
  };
  std::vector<std::future<absl::Status>> others;
  while (others.size() + 1 < std::min(kMaxThreads, count)) others.push_back(std::async(send_all));
  absl::Status status = send_all();
  for (auto& other : others) status.Update(other.get());
  return status;
}

absl::Status ObjectStore::DeleteAll(const Operation& operation,
                                    std::span<const ObjectListing::Object> objects) {
  std::vector<const std::string*> files;
  for (const ObjectListing::Object& object : objects) {
    if (!object.is_marker()) files.push_back(&object.key);
  }
  absl::Status status =
      SendSideBySide(files.size(), [&](size_t i) { return Delete(operation, *files[i]); });
  for (const ObjectListing::Object& object : objects) {
    if (status.ok() && object.is_marker()) status = Delete(operation, object.key);
  }
  return status;
}

absl::StatusOr<ObjectListing> ListPages(
    const Operation& operation,
    ListScope scope,
    const std::function<ListedPage(const std::string&)>& fetch) {
  ObjectListing all;
  std::set<std::string> tokens;
  for (std::string token;;) {
    SKEP_ASSIGN_OR_RETURN(std::optional<ObjectListing> page, fetch(token));
    if (!page || !tokens.insert(page->next_token).second) return MalformedReply(operation);
    std::ranges::move(page->objects, std::back_inserter(all.objects));
    std::ranges::move(page->prefixes, std::back_inserter(all.prefixes));
    token = page->next_token;
    if (token.empty() || (scope == ListScope::kFirstKey && !all.empty())) return all;
  }
}

std::unique_ptr<Upload> DeferCopy(Check may_publish, std::function<absl::Status()> copy) {
  return std::make_unique<DeferredCopy>(std::move(may_publish), std::move(copy));
}

std::string MakeWriterId() {
  SystemRandom random;
  return FormatUuid(MakeUuid(random));
}

}  // namespace skep::fs::remote
