#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "server/state/catalog/before_change.h"
#include "server/state/state.h"
#include "server/state/stored_values.h"

namespace skep::state {

// The attachments of all databases, tables and partitions. `scope` is as in AttachmentRow. Confined
// to the loop thread.
class AttachmentMap {
 public:
  explicit AttachmentMap(BeforeChange before_change) : before_change_(std::move(before_change)) {}

  std::string_view Find(TableId table, const std::string& scope, const std::string& key) const;
  Attachments WithPrefix(TableId table, const std::string& scope, const std::string& prefix) const;

  void Apply(TableId table, const Attachments& changes, Unit& unit);
  void Apply(const std::string& database, const Attachments& changes, Unit& unit);
  void EraseAll(TableId table, const std::string& scope, Unit& unit);
  // From the table and all its partitions.
  void EraseWithPrefix(TableId table, std::string_view prefix, Unit& unit);
  // Has no effects, because EraseTable covers these rows.
  void ForgetTable(TableId table);

  // The server's own values.
  template <class Value>
  std::optional<Value> Get(StoredKey<Value> key, const std::string& name = "") const {
    const std::string_view text = Find(TableId(), "", std::string(key.prefix) + name);
    std::optional<Value> value;
    if (!text.empty()) DecodeStored(text, value.emplace());
    return value;
  }
  // Those whose names begin with `start`, by the rest of their names.
  template <class Value>
  std::map<std::string, Value> GetAll(StoredKey<Value> key, const std::string& start = "") const {
    const std::string prefix = std::string(key.prefix) + start;
    std::map<std::string, Value> values;
    for (const Attachment& one : WithPrefix(TableId(), "", prefix))
      DecodeStored(one.value, values[one.key.substr(prefix.size())]);
    return values;
  }
  // An unset value is erased.
  template <class Value>
  void Set(StoredKey<Value> key,
           const std::string& name,
           const std::optional<std::type_identity_t<Value>>& value,
           Unit& unit) {
    Apply(
        TableId(), {{"", std::string(key.prefix) + name, value ? EncodeStored(*value) : ""}}, unit);
  }

  void Load(const StoredState& stored) { values_ = stored.attachments; }
  void Store(StoredState& out) const { out.attachments = values_; }

 private:
  void Set(TableId table, const std::string& scope, const Attachment& change, Unit& unit);

  BeforeChange before_change_;
  decltype(StoredState::attachments) values_;
};

}  // namespace skep::state
