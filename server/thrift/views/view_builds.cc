#include "server/thrift/views/view_builds.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "proto/hive/attachments.h"
#include "server/state/catalog/views.h"
#include "server/thrift/views/view_leftovers.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/hive_view.h"

namespace skep::thrift {
namespace {

// Apart from the table's fields, which every alter_table replaces.
constexpr char kBuildKey[] = "hive.build";

struct BuildLists {
  TxnId txn;  // none if no source is transactional
  std::map<TableName, WriteIdSnapshot> tables;
};

// "TXN$LIST$LIST…", which Hive 4 wraps in JSON. What cannot be read is left out.
BuildLists ParseBuildLists(std::string_view text) {
  BuildLists lists;
  for (const std::string_view quoted : SplitText(text, '"')) {
    const std::vector<std::string_view> parts = SplitText(quoted, '$');
    if (parts.size() < 2) continue;
    lists.txn = TxnId(std::max<int64_t>(ParseInt64(parts[0]).value_or(0), 0));
    for (const std::string_view part : parts) {
      if (const auto list = ParseWriteIdList(part); list.ok()) lists.tables[list->table] = *list;
    }
  }
  return lists;
}

// Another table of the same name, also on another server, can have the same write ids.
int64_t ChecksumOfSources(const state::State& state, const TableRow& view) {
  std::string text;
  for (const TableName& name : SourcesOfHiveView(view.properties)) {
    const TableRow* const source = state.catalog().FindTable(name);
    if (source == nullptr) continue;
    text += " " + source->id.ToString() + " " + source->location;
    for (const Column& column : AllColumns(source->schema))
      text += " " + column.name + " " + column.type.ToString();
  }
  return Crc32c(text);
}

std::string LeftoverText(const hive::ViewBuild& build) {
  return "Hive's rebuild may have left old rows in " + build.leftover +
         "; create the view again, with 'transactional'='true'";
}

// The error says why `reader`, which may be none or have ended, cannot trust the last build.
absl::StatusOr<hive::ViewBuild> TrustedBuild(
    state::State& state, const TableRow& view, TxnId reader, state::Now now, state::Unit& unit) {
  const std::string_view stored = state.catalog().AttachmentOf(view.id, "", kBuildKey);
  if (stored.empty()) return absl::NotFoundError("it was built with another metastore; rebuild it");
  SKEP_ASSIGN_OR_RETURN(hive::ViewBuild build, hive::Decode<hive::ViewBuild>(stored));
  if (build.sourcesChecksum != ChecksumOfSources(state, view))
    return absl::NotFoundError(
        "a source was dropped, replaced, moved or altered; rebuild the view");
  if (!build.leftover.empty()) return absl::NotFoundError(LeftoverText(build));
  const TxnId builder = ParseBuildLists(build.lists).txn;
  if (!IsTransactional(view.kind) || builder.is_none()) return build;
  SKEP_ASSIGN_OR_RETURN(const state::TxnInfo outcome, state.GetTxn(builder, now));
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot snapshot,
                        state.Snapshot(state.OwnerOf(reader) ? reader : TxnId(), now, unit));
  if (outcome.state == TxnState::kAborted || !snapshot.IsVisible(builder))
    return absl::NotFoundError("its last build has not committed; wait, or rebuild it");
  return build;
}

// Hive needs to know only whether it can tell the versions of a source.
hive::SourceTable SourceTableOf(const state::State& state, const TableName& name) {
  hive::SourceTable source;
  source.table.catName = "hive";
  source.table.dbName = name.database;
  source.table.tableName = name.table;
  if (const TableRow* const row = state.catalog().FindTable(name)) {
    if (IsTransactional(row->kind)) source.table.parameters["transactional"] = "true";
    if (const auto found = row->properties.find("storage_handler"); found != row->properties.end())
      source.table.parameters.insert(*found);
  }
  return source;
}

// Hive commits a rebuild even if it could not report it.
bool WasWrittenAfter(const state::State& state,
                     const TableRow& view,
                     const hive::ViewBuild& build) {
  const absl::StatusOr<state::TableView> now = state.catalog().View(view.id);
  return !now.ok() || !now->write_ids.Shown().LiesWithin(0, build.lastWriteId);
}

}  // namespace

void CheckCatalogsOfView(const hive::CreationMetadata& given) {
  WithMissingAs<hive::MetaException>([&] {
    CheckCatalog(given.catName);
    for (const hive::SourceTable& source : given.sourceTables) CheckCatalog(source.table.catName);
  });
}

Attachment RecordOfBuild(Caller& caller,
                         const hive::CatalogTable& table,
                         const hive::CreationMetadata& given) {
  const TableRow& view = table.row;
  hive::ViewBuild build;
  build.lists = given.validTxnList;
  const TxnId builder = ParseBuildLists(build.lists).txn;
  if (!view.id.is_none()) {
    const Strings left = EmptyLeftoverPartitions(caller, table, builder);
    if (!left.empty()) build.leftover = left.front();
  }
  Check(caller.Run([&](state::State& state, state::Now now, state::Unit&) {
    build.time = now.wall.time_since_epoch().count();
    build.sourcesChecksum = ChecksumOfSources(state, view);
    const auto plan = caller.shared().planned_tables.Find(state, view.name);
    build.lastWriteId = plan ? plan->write_id.value() : view.next_write_id.value() - 1;
    if (const auto open = state.GetTxn(builder, now).value_or(state::TxnInfo()).open)
      build.snapshot = open->snapshot_seq.value();
    return absl::OkStatus();
  }));
  return {"", kBuildKey, hive::Encode(build)};
}

void DescribeBuild(Caller& caller, const TableRow& view, hive::Table& result) {
  caller.shared().views.Add(caller, view.id);
  hive::CreationMetadata& metadata = result.creationMetadata;
  metadata.__isset.sourceTables = true;
  Check(caller.Run([&](state::State& state, state::Now now, state::Unit& unit) {
    for (const TableName& source : SourcesOfHiveView(view.properties))
      metadata.sourceTables.push_back(SourceTableOf(state, source));
    const auto build = TrustedBuild(state, view, caller.transaction(), now, unit);
    if (build.ok()) {
      if (!build->lists.empty()) metadata.__set_validTxnList(build->lists);
      metadata.__set_materializationTime(build->time);
      return absl::OkStatus();
    }
    // HiveServer2 4 judges by the lists that it has cached, and looks only at this flag again. A
    // rebuild that saw it off would remove the view from that cache.
    const auto open = state.GetTxn(caller.transaction(), now).value_or(state::TxnInfo()).open;
    if (!open || open->type != TxnType::kMaterializedViewRebuild)
      hive::SuspendRewriting(result, MessageOf(build.status()));
    return absl::OkStatus();
  }));
}

hive::Materialization ChangesSinceBuild(Caller& caller,
                                        const hive::CatalogTable& table,
                                        const hive::CreationMetadata& given) {
  const TableRow& view = table.row;
  Text lists = given.validTxnList;
  // With the first flag alone, Hive 4 subtracts the rows of delete events. An overwrite has none.
  hive::Materialization result;
  result.sourceTablesUpdateDeleteModified = result.sourceTablesCompacted = true;
  // Nothing tells whether a failed or concurrent rebuild has replaced the files of a plain view.
  // In a partitioned one, what a rebuild does not write must be a leftover.
  if (!IsTransactional(view.kind) || !view.schema.partition_columns.empty()) return result;
  // Hive 3, which lacks this field, merges groups wrongly if a key or sum is NULL, and fails on a
  // count.
  if (!given.__isset.sourceTables) return result;
  BuildLists built = ParseBuildLists(lists);
  Check(caller.Run([&](state::State& state, state::Now now, state::Unit& unit) -> absl::Status {
    const auto build = TrustedBuild(state, view, caller.transaction(), now, unit);
    if (!build.ok() || build->lists != lists || WasWrittenAfter(state, view, *build))
      return absl::OkStatus();
    bool compacted = false;
    for (const TableName& name : SourcesOfHiveView(view.properties)) {
      const TableRow* const source = state.catalog().FindTable(name);
      if (source == nullptr || !IsTransactional(source->kind) || !built.tables.contains(name))
        return absl::OkStatus();
      WriteIdSnapshot& list = built.tables[name];
      list.table_id = source->id;
      list.seq = CommitSeq(build->snapshot);
      SKEP_ASSIGN_OR_RETURN(const auto changes,
                            state.views().TableChangesSince({{list}, {}}, now, unit));
      const state::TableChange& change = changes.tables[0];
      if (change.rebalanced) return absl::OkStatus();
      if (change.kind == state::TableChange::Kind::kUnchanged && HasRowIds(source->kind)) continue;
      // Hive finds the new rows by the write ids in their row ids.
      if (change.kind != state::TableChange::Kind::kInsertsOnly || !HasRowIds(source->kind) ||
          !list.ids.open.empty())
        return absl::OkStatus();
      compacted |= change.compacted;
    }
    result.sourceTablesUpdateDeleteModified = false;
    result.sourceTablesCompacted = compacted;
    return absl::OkStatus();
  }));
  return result;
}

void CheckNoLeftovers(Caller& caller, const TableRow& table) {
  if (!IsHiveView(table.properties)) return;
  const hive::ViewBuild build = Check(caller.Read([&](const state::State& state) {
    return hive::Decode<hive::ViewBuild>(state.catalog().AttachmentOf(table.id, "", kBuildKey));
  }));
  if (build.leftover.empty()) return;
  Throw<hive::MetaException>(fmt::format(
      "OPERATION_NOT_ALLOWED: {} cannot be read: {}", table.name.ToString(), LeftoverText(build)));
}

void CheckNoViewReads(Caller& caller, const TableName& dropped) {
  const auto goes = [&](const TableName& name) {
    return dropped.table.empty() ? name.database == dropped.database : name == dropped;
  };
  for (const TableRow& view : caller.shared().views.All(caller)) {
    for (const TableName& source : SourcesOfHiveView(view.properties)) {
      if (!goes(source) || goes(view.name)) continue;
      Throw<hive::MetaException>(fmt::format(
          "OPERATION_NOT_ALLOWED: {} is used by the materialized view {}; drop that first",
          source.ToString(),
          caller.MayRead(view.name.database) ? view.name.ToString() : "of another database"));
    }
  }
}

}  // namespace skep::thrift
