// The Thrift clients that have shown that they know transactional tables.

#include <algorithm>
#include <string>

#include "server/state/impl.h"

namespace skep::state {
namespace {

constexpr size_t kMaxCapableClients = 1'000;

}  // namespace

bool HiveClients::IsCapableClient(const std::string& client) const {
  return impl_->attachments.Get(kCapableClientKey, client).has_value();
}

void HiveClients::NoteCapableClient(const std::string& client, Unit& unit) {
  AttachmentMap& attachments = impl_->attachments;
  attachments.Set(kCapableClientKey, client, unit.seq().value(), unit);
  const auto all = attachments.GetAll(kCapableClientKey);
  if (all.size() <= kMaxCapableClients) return;
  const auto oldest = std::ranges::min_element(all, {}, [](const auto& one) { return one.second; });
  attachments.Set(kCapableClientKey, oldest->first, std::nullopt, unit);
}

}  // namespace skep::state
