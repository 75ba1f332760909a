#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/state/catalog/before_change.h"
#include "server/state/state.h"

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

  // For an attachment of the server whose value is a time in milliseconds.
  std::optional<Timestamp> FindTime(const std::string& key) const;
  void SetTime(const std::string& key, std::optional<Timestamp> time, Unit& unit);

  void Load(const StoredState& stored) { values_ = stored.attachments; }
  void Store(StoredState& out) const { out.attachments = values_; }

 private:
  void Set(TableId table, const std::string& scope, const Attachment& change, Unit& unit);

  BeforeChange before_change_;
  decltype(StoredState::attachments) values_;
};

}  // namespace skep::state
