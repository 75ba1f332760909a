#include "server/monitor/pages/table_page.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "server/monitor/pages/findings.h"
#include "server/monitor/pages/html.h"
#include "server/state/catalog/catalog.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "server/state/history/history.h"
#include "server/state/trash/trash.h"
#include "storage/acid/names.h"
#include "storage/base/counted.h"
#include "storage/base/quantities.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

std::vector<std::string> PartitionCells(const FileRecord& record) {
  std::set<std::string> deltas;
  state::FileTotals all, in_deltas;
  for (const auto& [path, size] : record.files) {
    all.Add(path, size);
    const std::string dir = path.substr(0, path.find('/'));
    if (acid::DirKindOf(dir).value_or(acid::DirKind::kBase) == acid::DirKind::kBase) continue;
    deltas.insert(dir);
    in_deltas.Add(path, size);
  }
  return {record.partition.empty() ? "(whole table)" : record.partition,
          std::to_string(deltas.size()),
          FormatBytes(in_deltas.bytes),
          std::to_string(all.files),
          FormatBytes(all.bytes)};
}

std::string PartitionsSection(const TableDetails& details) {
  Rows rows;
  std::ranges::transform(details.partitions, std::back_inserter(rows), PartitionCells);
  std::string html =
      Section("Partitions", {"Partition", "Deltas", "In deltas", "Files", "Size"}, rows);
  if (!details.has_more) return html;
  const std::string name = details.table.name.ToString();
  return html +
         fmt::format(R"(<form action="table"><p>{} <input type="hidden" name="name" value="{}">
<label>or those after <input name="after" placeholder="{}"></label> <button>Show</button></p></form>
)",
                     TableLink(name, "Next partitions", details.partitions.back().partition),
                     Escape(name),
                     Escape(details.partitions.back().partition));
}

std::string VersionsSection(const std::vector<CommittedVersion>& versions) {
  const auto count = [](std::optional<int64_t> rows) { return rows ? std::to_string(*rows) : ""; };
  Rows rows;
  for (auto one = versions.rbegin(); one != versions.rend(); ++one) {
    rows.push_back({std::to_string(one->number),
                    FormatRfc3339(one->time),
                    one->user,
                    std::string(VersionOpName(one->op)),
                    count(one->rows.added),
                    count(one->rows.removed)});
  }
  return Section("Newest versions",
                 {"Version", "Committed", "User", "Operation", "Rows added", "Rows removed"},
                 rows);
}

}  // namespace

absl::StatusOr<TableDetails> ReadTableDetails(const state::State& state,
                                              state::Now now,
                                              const std::string& name,
                                              const std::string& after) {
  const TableRow* const table =
      state.catalog().FindTable(ParseTableName(name).value_or(TableName()));
  if (table == nullptr)
    return absl::NotFoundError("there is no table '" + Printable(name) + "'; give DB.TABLE");
  TableDetails details{*table, state.trash().FindStoredTable(table->id)};
  if (!details.stored) return details;
  std::vector<std::string> partitions(1);
  if (details.stored->partition_levels > 0) {
    SKEP_ASSIGN_OR_RETURN(partitions,
                          state.catalog().Partitions(table->name, after, Overview::kMaxRows + 1));
  }
  details.has_more = partitions.size() > Overview::kMaxRows;
  if (details.has_more) partitions.pop_back();
  for (const std::string& partition : partitions) {
    SKEP_ASSIGN_OR_RETURN(details.partitions.emplace_back(),
                          state.files().RecordOf(table->id, partition));
    std::ranges::move(state.compactions().List({.table = table->name, .partition = partition}),
                      std::back_inserter(details.compactions));
  }
  details.versions = state.history().NewestVersions(table->id, Overview::kMaxRows, now);
  return details;
}

std::string TablePage(TableDetails details, int64_t trash_bytes, const Overview& overview) {
  const TableRow& table = details.table;
  std::string html =
      fmt::format("<h2>{}</h2><p>{}</p>\n", Escape(table.name.ToString()), Escape(table.location));
  std::vector<Finding> findings = CheckHealth(overview);
  std::erase_if(findings, [&](const Finding& one) { return one.table != table.name.ToString(); });
  const std::string attention = FindingsSection(findings);
  if (!details.stored)
    return Document(html + attention +
                    "<p>It is not transactional, so Skep records no files or versions of it.</p>");
  const state::StoredTable& stored = *details.stored;
  html += fmt::format(
      "<p>{} in {}{}. Trash: {}.</p>\n",
      FormatBytes(stored.recorded.bytes),
      Counted(stored.recorded.files, "file"),
      stored.partition_levels > 0 ? " and " + Counted(stored.partitions, "partition") : "",
      FormatBytes(trash_bytes));
  const auto replica = std::ranges::find(overview.replicas, table.name, &state::ReplicaLag::name);
  if (replica != overview.replicas.end())
    html += "<p>It is a replica, with a lag of " + FormatSpan(replica->lag) + ".</p>\n";
  std::ranges::sort(details.compactions, std::greater(), &CompactionRow::id);
  return Document(html + attention + PartitionsSection(details) +
                  CompactionsSection("Their compactions", details.compactions, overview.now) +
                  VersionsSection(details.versions));
}

}  // namespace skep::monitor
