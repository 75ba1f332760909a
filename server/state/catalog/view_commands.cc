// Materialised views: who rebuilds one, and what became of its sources since it was built.

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/compaction/rebalance.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/snapshot_change.h"

namespace skep::state {

ViewLock State::Impl::ViewLockOf(const ViewLockRow& row) const {
  const Client& holder = *txns.Find(row.txn)->row.client;
  return {row.view, row.txn, holder.user, holder.host, holder.agent, row.acquire_time};
}

absl::StatusOr<ViewLockAnswer> Views::LockView(const LockViewRebuild& command,
                                               Now now,
                                               Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* txn, s.Use(command.txn, now, unit));
  // Hive 3, which comes through the metastore endpoint, has no types of transactions.
  const bool may_be_hive_3 = s.options.serves_thrift && txn->row.type == TxnType::kDefault;
  if (txn->row.type != TxnType::kMaterializedViewRebuild && !may_be_hive_3) {
    return TxnMayNot(
        command.txn,
        "rebuild " + command.view.ToString(),
        fmt::format("it is {}; open one of type MATERIALIZED_VIEW_REBUILD, which keeps the view's "
                    "lock by its heartbeats and releases it at its end",
                    TxnTypeName(txn->row.type)));
  }
  const ViewLockRow* held = s.view_locks.Find(command.view);
  if (held != nullptr && s.txn_leases.IsOver(held->txn, now.mono)) {
    s.EndExpired(held->txn, now, unit);
    held = nullptr;
  }
  if (held == nullptr) {
    s.view_locks.Add({command.view, command.txn, now.wall}, unit);
    held = s.view_locks.Find(command.view);
  }
  const LockState state = held->txn == command.txn ? LockState::kAcquired : LockState::kNotAcquired;
  return ViewLockAnswer{state, s.ViewLockOf(*held)};
}

std::vector<ViewLock> Views::ViewLocks(const ListLocks& command) const {
  std::vector<ViewLock> found;
  if (command.waiting_only) return found;
  const auto& rows = impl_->view_locks.rows();
  for (auto it = rows.begin(); it != rows.end() && std::ssize(found) < command.limit; ++it) {
    const ViewLockRow& row = it->second;
    if (!command.txn.is_none() && row.txn != command.txn) continue;
    const auto& resource = command.resource;
    if (resource && (resource->database != row.view.database || !resource->partition.empty() ||
                     (!resource->table.empty() && resource->table != row.view.table))) {
      continue;
    }
    found.push_back(impl_->ViewLockOf(row));
  }
  return found;
}

namespace {

TableChange Unknown(const WriteIdSnapshot& list, std::string reason) {
  TableChange change;
  change.table = list.table_id;
  change.reason = std::move(reason);
  return change;
}

// The write id of a rebalance adds no row. Returns whether one of the other new ids is lower: its
// rows may have gone into a rebalance, or it may be that of an earlier one.
bool LeaveOutRebalances(const TableRow& table, TableChange& change) {
  const auto rebalances = ParseRanges(PropertyIgnoreCase(table.properties, kRebalancedIdsProperty));
  if (!rebalances || rebalances->empty()) return false;
  IdSet all;
  for (const auto& [first, last] : std::exchange(change.now_visible, {})) all.AddRange(first, last);
  const IdSet writes = all.Without(*rebalances);
  for (const auto& [first, last] : writes.intervals()) change.now_visible.emplace_back(first, last);
  change.rebalanced = writes != all;
  return writes.CountWithin(1, rebalances->intervals().back().last) > 0;
}

}  // namespace

// `list` against the list of sequence `seq`.
TableChange State::Impl::ChangeSince(const WriteIdSnapshot& list, CommitSeq seq) const {
  const TableRow* table = registry.Find(list.table_id);
  if (table == nullptr) {
    return Unknown(
        list,
        fmt::format(
            "there is no table with id {}; a table that now has its name is a different one",
            list.table_id.value()));
  }
  if (table->created_seq > seq) {
    return Unknown(list,
                   fmt::format("{} was created at sequence {}, after the requested sequence {}",
                               table->name.ToString(),
                               table->created_seq.value(),
                               seq.value()));
  }
  if (list.seq > seq) {
    return Unknown(list,
                   fmt::format("the list is from sequence {}, after the requested sequence {}",
                               list.seq.value(),
                               seq.value()));
  }
  if (list.seq < table->created_seq) {
    return Unknown(list,
                   fmt::format("the list is from sequence {}, before {} was created at {}",
                               list.seq.value(),
                               table->name.ToString(),
                               table->created_seq.value()));
  }
  const auto current = write_ids.At(table->id, seq, table->next_write_id);
  if (list.ids.high > current->high) {
    return Unknown(list,
                   fmt::format("the list reaches write id {}, but {} was the highest at sequence "
                               "{}: it comes from another server or a copy of this one",
                               list.ids.high,
                               current->high,
                               seq.value()));
  }
  TableChange change;
  change.table = table->id;
  const TableChangeRow newest = row_changes.Of(table->id);
  change.compacted = newest.compacted_seq > list.seq;
  change.now_visible = NewlyVisible(list, *current);
  const bool has_merged_new_rows = LeaveOutRebalances(*table, change);
  const auto lost = std::find_if(
      list.own.begin(), list.own.end(), [&](int64_t own) { return current->IsAborted(own); });
  if (lost != list.own.end()) {
    change.kind = TableChange::Kind::kRowsChanged;
    change.reason = fmt::format(
        "the rows of the list's own write id {} were discarded with their transaction", *lost);
  } else if (change.now_visible.empty()) {
    change.kind = TableChange::Kind::kUnchanged;
  } else if (newest.rows_changed_seq <= list.seq && !has_merged_new_rows) {
    change.kind = TableChange::Kind::kInsertsOnly;
  } else {
    change.kind = TableChange::Kind::kRowsChanged;
    // Only the newest one is on record, so one before it may have been within the time asked of.
    if (newest.rows_changed_seq > seq) {
      change.reason = fmt::format(
          "rows were changed at sequence {}, after {}; earlier changes are not recorded",
          newest.rows_changed_seq.value(),
          seq.value());
    }
  }
  return change;
}

absl::StatusOr<TableChanges> Views::TableChangesSince(const GetTableChanges& command,
                                                      Now now,
                                                      Unit& unit) {
  Impl& s = *impl_;
  TableChanges answer{s.published, {}};
  if (!command.txn.is_none()) {
    SKEP_ASSIGN_OR_RETURN(const OpenTxn* txn, s.Use(command.txn, now, unit));
    if (txn->row.snapshot_seq > s.published) return NotPublishedYet(command.txn);
    answer.seq = txn->row.snapshot_seq;
  }
  for (const WriteIdSnapshot& list : command.built_from) {
    answer.tables.push_back(s.ChangeSince(list, answer.seq));
  }
  return answer;
}

void Views::InheritErasure(Now now, Unit& unit) {
  Impl& s = *impl_;
  for (const auto& [name, id] : s.registry.names()) {
    const TableRow* const view = s.registry.Find(id);
    if (!view->view) continue;
    const auto step_of = [&](const TableRow* table) {
      return s.RetentionOf(*table).erasure_step.value_or(std::chrono::milliseconds::max());
    };
    const TableRow* strictest = view;
    for (const TableVersion& version : view->view->built_from) {
      const TableRow* const source = s.registry.Find(version.id);
      if (source != nullptr && step_of(source) < step_of(strictest)) strictest = source;
    }
    if (strictest == view) continue;
    TableRow row = *view;
    std::erase_if(row.properties, [](const auto& one) {
      return AsciiEqualsIgnoreCase(one.first, kEraseWithinProperty);
    });
    row.properties.emplace(kEraseWithinProperty,
                           PropertyIgnoreCase(strictest->properties, kEraseWithinProperty));
    s.ReplaceTable(std::move(row), now, unit);
  }
}

bool Views::IsDueForErasure(const TableRow& view, Now now) const {
  const Impl& s = *impl_;
  const auto step = s.RetentionOf(view).erasure_step;
  if (!view.view || !step || s.history.NextChange(view.id, now.wall - *step) != Timestamp::max())
    return false;
  return std::ranges::any_of(view.view->built_from, [&](const TableVersion& version) {
    if (version.id == view.id || version.snapshot.is_none()) return false;
    const TableRow* const source = s.registry.Find(version.id);
    return source == nullptr || (s.RetentionOf(*source).erasure_step &&
                                 s.row_changes.Of(version.id).rows_changed_seq > version.snapshot);
  });
}

}  // namespace skep::state
