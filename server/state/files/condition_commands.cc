// The condition of each table.

#include <utility>

#include "server/state/impl.h"
#include "storage/model/errors.h"

namespace skep::state {

TableCondition Files::LastCheckOf(TableId table) const {
  const auto it = impl_->suspended.find(table);
  return it == impl_->suspended.end() ? TableCondition() : it->second.condition;
}

TableCondition Files::ConditionOf(TableId table) const {
  using enum TableCondition::Kind;
  const TableRow* const row = impl_->registry.Find(table);
  if (row == nullptr) return LastCheckOf(table);
  if (absl::Status root = impl_->CheckRootOf(row->location); !root.ok())
    return {kRootMissing, std::move(root)};
  if (!row->moving_to.empty()) {
    return {kMoving,
            MakeError(ErrorReason::kStoreBusy,
                      row->name.ToString() + " is being moved to " + row->moving_to +
                          "; if this lasts, mount the warehouse and restart skepd",
                      {{"table", row->name.ToString()}})};
  }
  if (TableCondition checked = LastCheckOf(table); checked.is_suspended()) return checked;
  absl::Status damage = impl_->CheckNotDamaged(table);
  return {damage.ok() ? kInService : kDamaged, std::move(damage)};
}

absl::Status Files::CheckNotSuspended(TableId table) const {
  return impl_->CheckNotSuspended(table);
}

absl::Status State::Impl::CheckNotSuspended(TableId table) const {
  const TableCondition condition = parts.files.ConditionOf(table);
  if (!condition.is_suspended()) return absl::OkStatus();
  const TableRow* row = registry.Find(table);
  if (row == nullptr) row = registry.RowOfDropped(table);
  return row == nullptr ? condition.cause : condition.Refusal(*row);
}

bool Files::HasSuspendedTables() const { return !impl_->suspended.empty(); }

void Files::SetCondition(TableId table, TableCondition condition) {
  Impl& s = *impl_;
  if (!condition.is_suspended()) {
    s.suspended.erase(table);
    return;
  }
  const auto [it, is_new] = s.suspended.try_emplace(table);
  it->second.condition = std::move(condition);
  if (is_new) it->second.highest_txn = TxnId(s.txns.next().value() - 1);
}

void Files::NoteListed(TableId table, const TableCondition& found, Now now) {
  if (impl_->registry.Find(table) == nullptr) return;
  impl_->listed_at[table] = now.mono;
  if (!found.awaits_check() || impl_->suspended.contains(table)) SetCondition(table, found);
}

std::optional<MonoTime> Files::ListedAt(TableId table) const {
  const auto it = impl_->listed_at.find(table);
  return it == impl_->listed_at.end() ? std::nullopt : std::optional(it->second);
}

}  // namespace skep::state
