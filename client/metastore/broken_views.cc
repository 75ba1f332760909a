#include "client/metastore/broken_views.h"

#include <map>
#include <set>
#include <string>

#include <fmt/format.h>

#include "client/metastore/fence.h"
#include "client/metastore/follow_plan.h"
#include "client/metastore/view_references.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

using ViewsBySource = std::multimap<TableName, TableName>;

// Each view that reads one of the tables, also through other views, with one such table.
std::map<TableName, TableName> FindReaders(const ViewsBySource& views,
                                           const std::vector<TableInfo>& tables) {
  std::map<TableName, TableName> readers;
  for (const TableInfo& table : tables) {
    if (table.kind == TableKind::kView) continue;  // Hive can still read that
    for (std::vector<TableName> open = {table.name}; !open.empty();) {
      auto [view, end] = views.equal_range(open.back());
      for (open.pop_back(); view != end; ++view) {
        if (readers.emplace(view->second, table.name).second) open.push_back(view->second);
      }
    }
  }
  return readers;
}

// For a view that moves along, and then finds its tables in Skep.
absl::Status WarnOfMissingSources(Cutover& c,
                                  const TableName& view,
                                  const std::set<TableName>& sources) {
  for (const TableName& source : sources) {
    if (source.database == view.database) continue;
    SKEP_ASSIGN_OR_RETURN(const auto known, ListChosen(c.session, {{source}}));
    if (!known.empty()) continue;
    c.warn(fmt::format(
        "the view {} will fail in Skep, which does not have {}; follow or promote {} too",
        view.ToString(),
        source.ToString(),
        source.database));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WarnOfBrokenViews(Cutover& cutover, const std::vector<TableInfo>& promoted) {
  if (promoted.empty()) return absl::OkStatus();
  const std::string& database = promoted.front().name.database;
  SKEP_ASSIGN_OR_RETURN(const auto views, ReadAllViews(cutover.metastore));
  ViewsBySource by_source;
  for (const auto& [name, view] : views) {
    if (view.ok() && view->tableType == "MATERIALIZED_VIEW") continue;  // it keeps its rows
    const auto sources = view.ok() ? TablesReadByView(*view) : view.status();
    if (!sources.ok()) {
      const std::string why = MessageOf(sources.status());
      cutover.warn(Printable(fmt::format("the view {} may read {}, but Skep cannot tell: {}",
                                         name.ToString(),
                                         database,
                                         why.substr(0, why.find('\n')))));
      continue;
    }
    for (const TableName& source : *sources) by_source.emplace(source, name);
    if (name.database == database && !IsTrinoView(*view))
      SKEP_RETURN_IF_ERROR(WarnOfMissingSources(cutover, name, *sources));
  }
  for (const auto& [name, table] : FindReaders(by_source, promoted)) {
    const hive::Table& view = *views.at(name);
    if (IsTrinoView(view)) {
      cutover.warn(fmt::format(
          "Trino's view {} reads {}, and will fail if it does so through a catalog of Hive's "
          "metastore; create it again with the name of Skep's catalog",
          name.ToString(),
          table.ToString()));
    } else if (name.database != database && OwnerOfFence(view).empty()) {
      cutover.warn(fmt::format(
          "the view {0} reads {1}, and will fail in Hive; follow {2} and read the view in Skep, or "
          "promote {2} too",
          name.ToString(),
          table.ToString(),
          name.database));
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::client
