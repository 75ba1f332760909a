// The compaction queue: enqueue, list, cancel, forget.

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/compaction/compaction_rules.h"
#include "server/state/compaction/install_lock.h"
#include "server/state/compaction/rebalance.h"
#include "server/state/compaction/request_checks.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::state {

namespace {

int64_t CompactionFingerprint(const EnqueueCompaction& c, const std::string& partition) {
  Fingerprint fingerprint;
  fingerprint.Add(c.table.ToString())
      .Add(partition)
      .Add(static_cast<int64_t>(c.type))
      .Add(c.initiator);
  // Fingerprints are stored, so optional fields must not change those of requests without them.
  if (!c.pool.empty() || c.buckets != 0) fingerprint.Add(c.pool).Add(int64_t{c.buckets});
  for (const auto& [key, value] : c.properties) fingerprint.Add(key).Add(value);
  return fingerprint.value();
}

}  // namespace

CompactionRow State::Impl::NewRow(const TableRow& table,
                                  const std::string& partition,
                                  const EnqueueCompaction& command,
                                  Now now) {
  CompactionRow row;
  row.id = next_compaction;
  next_compaction = next_compaction.Next();
  row.table = table.id;
  row.name = table.name;
  row.partition = partition;
  row.type = command.type;
  row.initiator = command.initiator;
  std::string pool = command.pool;
  const DatabaseRow database = FindDatabase(table.name.database).value_or(DatabaseRow());
  for (const Properties* properties : {&table.properties, &database.properties}) {
    if (TrimBlanks(pool).empty()) pool = PropertyIgnoreCase(*properties, kWorkerPoolProperty);
  }
  row.pool = CanonicalPool(pool);
  row.buckets = command.buckets;
  row.properties = command.properties;
  row.enqueue_time = now.wall;
  return row;
}

absl::StatusOr<EnqueuedCompaction> Compactions::Enqueue(const EnqueueCompaction& command,
                                                        Now now,
                                                        Unit& unit) {
  Impl& s = *impl_;
  const TableRow* table = s.registry.Find(command.table);
  if (table == nullptr) return NoSuchTable(command.table);
  SKEP_ASSIGN_OR_RETURN(const std::string spelled, CanonicalPartition(*table, command.partition));
  const std::string partition = s.registry.DirectoryOf(table->id, spelled);
  const int64_t fingerprint = CompactionFingerprint(command, partition);
  SKEP_ASSIGN_OR_RETURN(const RequestRow* known,
                        s.requests.Find(command.request, RequestKind::kEnqueue, fingerprint));
  if (known != nullptr) {
    const CompactionRow* row = s.queue.Find(CompactionId(known->first_id));
    if (row == nullptr) return NoSuchCompaction(CompactionId(known->first_id));
    return EnqueuedCompaction{row->id, true, row->state, ""};
  }
  SKEP_RETURN_IF_ERROR(CheckCompactionRequest(s, *table, partition, command));
  const std::vector<CompactionRow> others = s.queue.OfObject(table->id, partition);
  const WriteId high = s.write_ids.CompactorHigh(table->id, table->next_write_id);
  const CompactionRow* const other = FindDuplicate(others, command.type, high);
  if (other != nullptr && other->clean_attempts > 0) {
    // Its error may be out of date, and its output gone. The new one cleans for both.
    s.FinishRow(*other, CompactionState::kFailed, now, unit);
    return Enqueue(command, now, unit);
  }
  const bool is_awaited = !CanWait({.initiator = command.initiator});
  if (other != nullptr && other->state != CompactionState::kReadyForCleaning &&
      IsAutomaticRebalance(*other) && (is_awaited || other->type != command.type)) {
    SKEP_RETURN_IF_ERROR(Cancel(other->id, now, unit).status());
    s.changes.Record(table->id, partition, unit.seq());  // so that it is asked for again
    return Enqueue(command, now, unit);
  }
  if (other != nullptr && other->state != CompactionState::kReadyForCleaning &&
      s.options.pools->Limits(*other) && is_awaited) {
    if (other->state == CompactionState::kInitiated || other->type != command.type) {
      SKEP_RETURN_IF_ERROR(Cancel(other->id, now, unit).status());
      return Enqueue(command, now, unit);
    }
    CompactionRow hurried = *other;  // it keeps what it has done, and leaves the budget
    hurried.initiator = command.initiator;
    s.queue.Save(std::move(hurried), unit);
  }
  if (other != nullptr) {
    return EnqueuedCompaction{other->id,
                              false,
                              other->state,
                              fmt::format("compaction {} of {} is {} already{}",
                                          other->id.value(),
                                          ObjectName(other->name, other->partition),
                                          CompactionStateName(other->state),
                                          other->state == CompactionState::kReadyForCleaning
                                              ? " and nothing was written since"
                                              : "")};
  }
  CompactionRow row = s.NewRow(*table, partition, command, now);
  row.reason = command.reason;
  const CompactionId id = row.id;
  MakeWayFor(s, row, now, unit);
  s.queue.Save(std::move(row), unit);
  s.Remember(command.request, RequestKind::kEnqueue, fingerprint, id.value(), 1, now, unit);
  return EnqueuedCompaction{id, true, CompactionState::kInitiated, ""};
}

absl::StatusOr<CompactionId> Compactions::NoteNotInitiated(const EnqueueCompaction& command,
                                                           Now now,
                                                           Unit& unit) {
  Impl& s = *impl_;
  const TableRow* table = s.registry.Find(command.table);
  if (table == nullptr) return NoSuchTable(command.table);
  SKEP_ASSIGN_OR_RETURN(const std::string spelled, CanonicalPartition(*table, command.partition));
  const std::string partition = s.registry.DirectoryOf(table->id, spelled);
  const std::vector<CompactionRow> others = s.queue.OfObject(table->id, partition);
  if (!others.empty() && others.back().state == CompactionState::kNotInitiated &&
      others.back().error == command.reason) {
    CompactionRow again = others.back();
    again.end_time = now.wall;
    s.queue.Save(again, unit);
    return again.id;
  }
  CompactionRow row = s.NewRow(*table, partition, command, now);
  row.error = command.reason;
  const CompactionId id = row.id;
  s.FinishRow(std::move(row), CompactionState::kNotInitiated, now, unit);
  return id;
}

std::vector<CompactionRow> Compactions::List(const ListCompactions& command) const {
  TableId table;
  if (command.table) {
    // Entries of a table go with it.
    const TableRow* row = impl_->registry.Find(*command.table);
    if (row == nullptr) return {};
    table = row->id;
  }
  ListCompactions filter = command;
  if (filter.partition) filter.partition = impl_->registry.DirectoryOf(table, *filter.partition);
  std::vector<CompactionRow> rows = impl_->queue.List(filter, table);
  for (CompactionRow& row : rows) {
    if (row.type != CompactionType::kRebalance || row.state != CompactionState::kInitiated) continue;
    const std::string who = NameWriterInTheWay(*impl_, row, WriteId(INT64_MAX));
    if (!who.empty()) row.error = who;
  }
  return rows;
}

int64_t Compactions::compactions_read() const { return impl_->queue.looks(); }

absl::StatusOr<CompactionRow> Compactions::Cancel(CompactionId id, Now now, Unit& unit) {
  Impl& s = *impl_;
  const CompactionRow* row = s.queue.Find(id);
  if (row == nullptr) return NoSuchCompaction(id);
  if (row->state != CompactionState::kInitiated && row->state != CompactionState::kWorking) {
    return CompactionMayNot(id,
                            "cancel",
                            fmt::format("it is {}; only a queued or running one can be cancelled",
                                        CompactionStateName(row->state)));
  }
  CompactionRow cancelled = *row;
  cancelled.state = CompactionState::kCancelled;
  cancelled.end_time = now.wall;
  if (!row->txn.is_none() && row->type != CompactionType::kRebalance &&
      NamingOf(*s.registry.Find(row->table), s.options) != OutputNaming::kHive4) {
    cancelled.error =
        "a Hive 3 output that the worker completes before it notices stays in use; the next "
        "compaction cleans its inputs";
  }
  s.FinishRow(cancelled, CompactionState::kCancelled, now, unit);
  if (!cancelled.txn.is_none()) {
    s.EndTxn(
        cancelled.txn, {AbortCause::kCompaction, Impl::EndedBy::kOwner, "cancelled"}, now, unit);
  }
  return cancelled;
}

void State::Impl::FinishRow(CompactionRow row, CompactionState state, Now now, Unit& unit) {
  row.state = state;
  row.end_time = now.wall;
  const TableId table = row.table;
  const std::string partition = row.partition;
  queue.Save(std::move(row), unit);
  for (CompactionId old : HistoryToDrop(queue.OfObject(table, partition), options))
    queue.Erase(old, unit);
  NoteOutdated(queue.OfObject(table, partition));
}

void State::Impl::NoteOutdated(const std::vector<CompactionRow>& of_object) {
  for (const CompactionRow* row : Outdated(of_object)) {
    outdated.insert({BirthOf(*row) + options.history_max_age, row->id});
  }
}

void State::Impl::ForgetOutdated(Now now, Unit& unit) {
  for (size_t i = 0; i < kMaxEndedAtOnce && !outdated.empty(); ++i) {
    const auto [due, id] = *outdated.begin();
    if (due >= now.wall) return;
    outdated.erase(outdated.begin());
    queue.Erase(id, unit);  // if it was not too many before
  }
}

}  // namespace skep::state
