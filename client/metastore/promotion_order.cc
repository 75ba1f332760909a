#include "client/metastore/promotion_order.h"

#include <map>
#include <utility>

#include "client/metastore/fence.h"
#include "client/metastore/view_references.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::client {

absl::StatusOr<std::set<std::string>> ListUserDatabases(hive::MetastoreClient& metastore) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> all, metastore.ListDatabases());
  std::set<std::string> databases(all.begin(), all.end());
  for (const char* name : {"sys", "information_schema"}) databases.erase(name);
  return databases;
}

absl::StatusOr<std::vector<CrossingView>> FindCrossingViews(hive::MetastoreClient& metastore,
                                                            const Warnings& warn) {
  SKEP_ASSIGN_OR_RETURN(const auto views, ReadAllViews(metastore));
  std::vector<CrossingView> crossing;
  for (const auto& [name, view] : views) {
    if (view.ok() && !OwnerOfFence(*view).empty()) continue;
    const auto sources = view.ok() ? TablesReadByView(*view) : view.status();
    if (!sources.ok()) {
      const std::string why = MessageOf(sources.status());
      warn("what the view " + name.ToString() + " reads: " + why.substr(0, why.find('\n')));
      continue;
    }
    CrossingView found{name, view->tableType == "MATERIALIZED_VIEW"};
    for (const TableName& source : *sources) {
      if (source.database != name.database) found.sources.push_back(source);
    }
    if (!found.sources.empty()) crossing.push_back(std::move(found));
  }
  return crossing;
}

// A database has more readers, counting itself and indirect ones, than any that reads it. Only
// those of a cycle have the same.
std::vector<std::vector<std::string>> OrderForPromotion(const std::set<std::string>& databases,
                                                        const std::vector<CrossingView>& views) {
  std::map<std::string, std::set<std::string>> direct;
  for (const CrossingView& view : views) {
    for (const TableName& source : view.sources) direct[source.database].insert(view.name.database);
  }
  std::map<std::pair<size_t, std::set<std::string>>, std::vector<std::string>> groups;
  for (const std::string& database : databases) {
    std::set<std::string> readers = {database};
    for (std::vector<std::string> open = {database}; !open.empty();) {
      const std::set<std::string>& next = direct[open.back()];
      open.pop_back();
      for (const std::string& reader : next) {
        if (readers.insert(reader).second) open.push_back(reader);
      }
    }
    groups[{readers.size(), readers}].push_back(database);
  }
  return Transformed(groups, [](const auto& group) { return group.second; });
}

}  // namespace skep::client
