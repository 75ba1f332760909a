#include "server/monitor/pages/table_page.h"

#include <algorithm>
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
#include "storage/fs/location.h"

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
<label>or those before <input name="after" placeholder="{}"></label> <button>Show</button></p></form>
)",
                     TableLink(name, "Earlier partitions", details.partitions.back().partition),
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
  if (table == nullptr) return absl::NotFoundError("there is no such table");
  TableDetails details{*table, state.trash().FindStoredTable(table->id)};
  if (!details.stored) return details;
  std::vector<std::string> partitions(1);
  if (details.stored->partition_levels > 0) {
    SKEP_ASSIGN_OR_RETURN(partitions, state.catalog().Partitions(table->name, "", INT32_MAX));
    std::erase_if(partitions, [&](const auto& one) { return !after.empty() && one >= after; });
    std::ranges::reverse(partitions);
  }
  details.has_more = partitions.size() > Overview::kMaxRows;
  if (details.has_more) partitions.resize(Overview::kMaxRows);
  for (const std::string& partition : partitions) {
    SKEP_ASSIGN_OR_RETURN(details.partitions.emplace_back(),
                          state.files().RecordOf(table->id, partition));
  }
  details.compactions = state.compactions().Newest(table->id, Overview::kMaxRows);
  details.versions = state.history().NewestVersions(table->id, Overview::kMaxRows, now);
  return details;
}

std::string TablePage(TableDetails details, int64_t trash_bytes, const Overview& overview) {
  const TableRow& table = details.table;
  std::string html = fmt::format("<h2>{}</h2><p>{}</p>\n",
                                 Escape(table.name.ToString()),
                                 Escape(fs::PrintableLocation(table.location)));
  std::vector<Finding> findings = CheckHealth(overview);
  std::erase_if(findings, [&](const Finding& one) { return one.table != table.name.ToString(); });
  const std::string attention = FindingsSection(findings);
  const auto page = [&](const std::string& rest) {
    return Document(
        table.name.ToString(), overview.daemon.host, overview.now, html + attention + rest);
  };
  if (!details.stored)
    return page("<p>It is not transactional, so Skep records no files or versions of it.</p>");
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
  return page(CompactionsSection("Newest compactions", details.compactions, overview.now) +
              PartitionsSection(details) + VersionsSection(details.versions));
}

std::string TableSearch(const state::State& state, const std::string& text) {
  static constexpr char kForm[] = R"(<form action="table"><p><label>Name contains
<input name="name" value="{}"></label> <button>Find</button></p></form>
)";
  const std::string part = AsciiLower(TrimBlanks(text));
  Rows rows;
  for (std::string after; rows.size() <= Overview::kMaxRows;) {
    const std::vector<state::TableInfo> tables =
        state.catalog().Tables("", after, Overview::kMaxRows);
    if (tables.empty()) break;
    for (const state::TableInfo& table : tables) {
      after = table.row.name.ToString();
      if (after.find(part) != std::string::npos)
        rows.push_back({after,
                        AsciiLower(TableKindName(table.row.kind)),
                        fs::PrintableLocation(table.row.location)});
    }
  }
  const bool has_more = rows.size() > Overview::kMaxRows;
  if (has_more) rows.resize(Overview::kMaxRows);
  return fmt::format(kForm, Escape(text)) + Section("Tables", {"Table", "Kind", "Location"}, rows) +
         (has_more ? "<p>There are more. Give a part of the name to find them.</p>\n" : "");
}

}  // namespace skep::monitor
