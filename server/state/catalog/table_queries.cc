// Questions about tables, as of a transaction's snapshot where one is given.

#include <set>
#include <utility>
#include <vector>

#include "server/state/catalog/constraints.h"
#include "server/state/compaction/compaction_rules.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/properties/known_properties.h"

namespace skep::state {

namespace {

struct AsOf {
  const TableRow* table = nullptr;
  const OpenTxn* txn = nullptr;  // none: now
};

absl::StatusOr<AsOf> ResolveVersion(
    State::Impl& s, const TableName& name, TxnId txn, Now now, Unit& unit) {
  if (txn.is_none()) {
    const TableRow* table = s.registry.Find(name);
    if (table == nullptr) return NoSuchTable(name);
    return AsOf{table, nullptr};
  }
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* open, s.Use(txn, now, unit));
  SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveAsOf(open->row, name));
  return AsOf{table, open};
}

std::vector<std::string> PartitionsAsOf(const State::Impl& s,
                                        const AsOf& as_of,
                                        const std::string& after,
                                        int64_t limit) {
  // The transaction's own partitions are there for itself before it commits.
  std::set<std::string> own;
  if (as_of.txn != nullptr) {
    std::set<std::string> seen;
    for (const ComponentRow& c : as_of.txn->components.Rows(as_of.txn->row.id)) {
      if (c.table != as_of.table->id) continue;
      std::string name = s.registry.DirectoryOf(c.table, c.partition);
      const bool first = seen.insert(s.registry.NormalizedName(c.table, name)).second;
      if (first && name > after) own.insert(std::move(name));
    }
  }
  const auto& all = s.registry.Partitions(as_of.table->id);
  std::vector<std::string> found;
  auto it = all.upper_bound(after);
  auto mine = own.begin();
  const auto& dropped = s.registry.DroppedPartitions(as_of.table->id);
  const CommitSeq seq = as_of.txn != nullptr ? as_of.txn->row.snapshot_seq : CommitSeq(INT64_MAX);
  const auto is_hidden = [&](const auto& partition) {
    const auto drop = dropped.find(partition.first);
    return partition.second > seq || (drop != dropped.end() && drop->second <= seq);
  };
  while (std::ssize(found) < limit && (it != all.end() || mine != own.end())) {
    if (it != all.end() && is_hidden(*it) && !own.contains(it->first)) {
      ++it;
      continue;
    }
    if (mine == own.end() || (it != all.end() && it->first < *mine)) {
      found.push_back((it++)->first);
    } else {
      if (it != all.end() && it->first == *mine) ++it;
      found.push_back(*mine++);
    }
  }
  return found;
}

}  // namespace

TableInfo State::Impl::InfoOf(const TableRow& row) const {
  TableInfo info{
      row,
      std::ssize(registry.Partitions(row.id)) - std::ssize(registry.DroppedPartitions(row.id)),
      write_ids.open_count(row.id),
      options.trino,
      registry.ViewsOf(row.id)};
  info.row.constraints = LiveConstraints(registry, row);
  return info;
}

const TableRow* Catalog::FindTable(const TableName& name) const {
  return impl_->registry.Find(name);
}

const TableRow* Catalog::FindTable(TableId id) const { return impl_->registry.Find(id); }

std::string_view Catalog::AttachmentOf(TableId table,
                                       const std::string& scope,
                                       const std::string& key) const {
  return impl_->attachments.Find(table, scope, key);
}

Attachments Catalog::AttachmentsOf(TableId table,
                                   const std::string& scope,
                                   const std::string& prefix) const {
  if (scope == kTokenScope) return {};
  return impl_->attachments.WithPrefix(table, scope, prefix);
}

absl::StatusOr<TableInfo> Catalog::GetTable(const TableName& name) const {
  const TableRow* table = impl_->registry.Find(name);
  if (table == nullptr) return NoSuchTable(name);
  return impl_->InfoOf(*table);
}

absl::StatusOr<TableInfo> Catalog::GetTable(const TableName& name, TxnId txn, Now now, Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const AsOf as_of, ResolveVersion(*impl_, name, txn, now, unit));
  return impl_->InfoOf(*as_of.table);
}

absl::StatusOr<TableView> Catalog::View(TableId table) const {
  const Impl& s = *impl_;
  const TableRow* row = s.registry.Find(table);
  if (row == nullptr || row->created_seq > s.published) {
    return MakeError(ErrorReason::kNoSuchTable,
                     "there is no table with id " + table.ToString() + "; it may have been dropped",
                     {{"table", table.ToString()}});
  }
  TableView view;
  view.table = *row;
  view.write_ids.table = row->name;
  view.write_ids.table_id = row->id;
  view.write_ids.seq = s.published;
  view.write_ids.ids = *s.write_ids.At(row->id, s.published, row->next_write_id);
  view.txns = TxnSnapshot{s.published, s.txns.At(s.published), TxnId()};
  view.naming = NamingOf(*row, s.options);
  view.database = s.FindDatabase(row->name.database).value_or(DatabaseRow()).properties;
  if (const auto reads = s.reads.find(table); reads != s.reads.end()) view.reads = reads->second;
  const auto& interrupted = s.queue.interrupted();
  for (auto it = interrupted.lower_bound({table, CompactionId()});
       it != interrupted.end() && it->first == table;
       ++it) {
    const CompactionRow& one = *s.queue.Find(it->second);
    view.interrupted.insert(one.partition);
    if (!IsTerminal(one.state) && one.published_seq.is_none()) view.resuming.insert(one.partition);
  }
  return view;
}

size_t Catalog::PartitionCount(TableId table) const {
  return FindTable(table) == nullptr ? 0 : impl_->registry.Partitions(table).size();
}

std::vector<TableInfo> Catalog::Tables(const std::string& database,
                                       const std::string& after,
                                       int64_t limit) const {
  const Impl& s = *impl_;
  const auto& names = s.registry.names();
  auto it = database.empty() ? names.begin() : names.lower_bound(TableName{database, ""});
  if (const auto last = ParseTableName(after); last.ok()) {
    if (it != names.end() && it->first <= *last) it = names.upper_bound(*last);
  }
  std::vector<TableInfo> found;
  for (; it != names.end() && std::ssize(found) < limit; ++it) {
    if (!database.empty() && it->first.database != database) break;
    const TableRow& row = *s.registry.Find(it->second);
    if (!row.uncommitted()) found.push_back(s.InfoOf(row));
  }
  return found;
}

absl::StatusOr<std::vector<std::string>> Catalog::Partitions(const TableName& name,
                                                             const std::string& after,
                                                             int64_t limit) const {
  const TableRow* table = impl_->registry.Find(name);
  if (table == nullptr) return NoSuchTable(name);
  return PartitionsAsOf(*impl_, {table, nullptr}, after, limit);
}

absl::StatusOr<std::vector<std::string>> Catalog::Partitions(const TableName& name,
                                                             TxnId txn,
                                                             const std::string& after,
                                                             int64_t limit,
                                                             Now now,
                                                             Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const AsOf as_of, ResolveVersion(*impl_, name, txn, now, unit));
  return PartitionsAsOf(*impl_, as_of, after, limit);
}

std::vector<std::string> Catalog::OtherSpellings(TableId table, const std::string& partition) const {
  return impl_->registry.OtherSpellings(table, partition);
}

bool Catalog::HasPartition(const TableName& name, const std::string& partition) const {
  const auto& registry = impl_->registry;
  const TableRow* table = registry.Find(name);
  return table != nullptr && registry.HasPartition(table->id, partition) &&
         !registry.DroppedPartitions(table->id).contains(partition);
}

std::vector<Catalog::Changed> Catalog::ChangedSince(CommitSeq since) const {
  const Impl& s = *impl_;
  std::set<ChangeLog::Resource> changed;
  if (since < s.loaded) {  // what was written before the load is not on record: everything may be
    for (const auto& [name, id] : s.registry.names()) {
      if (s.registry.Find(id)->schema.partition_columns.empty()) changed.insert({id, ""});
      for (const auto& [partition, seq] : s.registry.Partitions(id))
        changed.insert({id, partition});
    }
  }
  for (const auto& resource : s.changes.Since(since)) {
    if (resource.second != ChangeLog::kEveryPartition) {
      changed.insert(resource);
      continue;
    }
    for (const auto& [partition, seq] : s.registry.Partitions(resource.first))
      changed.insert({resource.first, partition});
  }
  std::vector<Changed> out;
  for (const auto& [table, partition] : changed) {
    if (!s.registry.DroppedPartitions(table).contains(partition)) out.push_back({table, partition});
  }
  return out;
}

}  // namespace skep::state
