// The Thrift clients that have shown that they know transactional tables.

#include <algorithm>
#include <string>

#include "server/state/impl.h"
#include "storage/base/text.h"

namespace skep::state {
namespace {

// Each is an attachment without an owner. Its value is the write batch that noted it.
constexpr char kCapableClientKey[] = "skep.client:";
constexpr size_t kMaxCapableClients = 1'000;

}  // namespace

bool HiveClients::IsCapableClient(const std::string& client) const {
  return !impl_->attachments.Find(TableId(), "", kCapableClientKey + client).empty();
}

void HiveClients::NoteCapableClient(const std::string& client, Unit& unit) {
  AttachmentMap& attachments = impl_->attachments;
  attachments.Apply(TableId(), {{"", kCapableClientKey + client, unit.seq().ToString()}}, unit);
  const Attachments all = attachments.WithPrefix(TableId(), "", kCapableClientKey);
  if (all.size() <= kMaxCapableClients) return;
  const auto oldest = std::ranges::min_element(
      all, {}, [](const Attachment& one) { return ParseInt64(one.value).value_or(0); });
  attachments.Apply(TableId(), {{"", oldest->key, ""}}, unit);
}

}  // namespace skep::state
