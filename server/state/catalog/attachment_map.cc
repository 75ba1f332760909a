#include "server/state/catalog/attachment_map.h"

namespace skep::state {

std::string_view AttachmentMap::Find(TableId table,
                                     const std::string& scope,
                                     const std::string& key) const {
  const auto found = values_.find({table, scope, key});
  return found == values_.end() ? std::string_view() : found->second;
}

Attachments AttachmentMap::WithPrefix(TableId table,
                                      const std::string& scope,
                                      const std::string& prefix) const {
  Attachments found;
  for (auto it = values_.lower_bound({table, scope, prefix}); it != values_.end(); ++it) {
    const auto& [its_table, its_scope, key] = it->first;
    if (its_table != table || its_scope != scope || !key.starts_with(prefix)) break;
    found.push_back({table.is_none() ? "" : scope, key, it->second});
  }
  return found;
}

void AttachmentMap::Set(TableId table,
                        const std::string& scope,
                        const Attachment& change,
                        Unit& unit) {
  if (Find(table, scope, change.key) == change.value) return;
  if (change.key == kFieldsAttachment) before_change_(table, scope);
  if (change.value.empty()) {
    values_.erase({table, scope, change.key});
    unit.Add(EraseAttachment{table, scope, change.key});
  } else {
    values_[{table, scope, change.key}] = change.value;
    unit.Add(Put<AttachmentRow>{{table, scope, change.key, {change.value}}});
  }
}

void AttachmentMap::Apply(TableId table, const Attachments& changes, Unit& unit) {
  for (const Attachment& change : changes) Set(table, change.partition, change, unit);
}

void AttachmentMap::Apply(const std::string& database, const Attachments& changes, Unit& unit) {
  for (const Attachment& change : changes) Set(TableId(), database, change, unit);
}

void AttachmentMap::EraseAll(TableId table, const std::string& scope, Unit& unit) {
  for (const Attachment& one : WithPrefix(table, scope, ""))
    Set(table, scope, {.key = one.key}, unit);
}

void AttachmentMap::EraseWithPrefix(TableId table, std::string_view prefix, Unit& unit) {
  Attachments removals;
  const auto end = values_.lower_bound({table.Next(), "", ""});
  for (auto it = values_.lower_bound({table, "", ""}); it != end; ++it) {
    const auto& [its_table, scope, key] = it->first;
    if (key.starts_with(prefix)) removals.push_back({scope, key, ""});
  }
  Apply(table, removals, unit);
}

void AttachmentMap::ForgetTable(TableId table) {
  values_.erase(values_.lower_bound({table, "", ""}), values_.lower_bound({table.Next(), "", ""}));
}

}  // namespace skep::state
