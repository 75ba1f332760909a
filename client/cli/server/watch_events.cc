#include <map>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/reply.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

std::string NameOf(const v1::EventTable& event_table) {
  const std::string name = TableOf(event_table.name());
  return name.empty() ? "table id " + std::to_string(event_table.table_id()) : name;
}

std::string Range(int64_t first, int64_t last) {
  return first == last ? std::to_string(first) : fmt::format("{}-{}", first, last);
}

// "sales.orders write id 7 (insert p=1, update)"
std::string WrittenText(const v1::Event::Committed::TableWrite& table) {
  std::string text = NameOf(table.table());
  if (table.write_id() != 0) text += " write id " + std::to_string(table.write_id());
  std::vector<std::string> writes;
  for (const auto& write : table.writes()) {
    const std::string partition = write.partition();
    writes.push_back(AsciiLower(EnumWord(write.operation())) +
                     (partition.empty() ? "" : " " + partition));
  }
  return writes.empty() ? text : text + " (" + JoinText(writes, ", ") + ")";
}

std::string CommittedText(const v1::Event::Committed& e) {
  std::vector<std::string> tables;
  for (const auto& table : e.tables()) tables.push_back(WrittenText(table));
  return "transaction " + std::to_string(e.txn_id()) + " committed" +
         (tables.empty() ? "" : ": " + JoinText(tables, "; ")) + (e.more() ? "; …" : "");
}

std::string AbortedText(const v1::Event::Aborted& e) {
  std::vector<std::string> tables;
  for (const auto& table : e.tables()) tables.push_back(NameOf(table));
  return fmt::format("transaction {} aborted ({})", e.txn_id(), AsciiLower(EnumWord(e.cause()))) +
         (tables.empty() ? "" : ": " + JoinText(tables, ", "));
}

std::string AllocatedText(const v1::Event::WriteIdsAllocated& e) {
  std::vector<std::string> ids;
  for (const auto& allocation : e.allocations()) {
    ids.push_back(std::to_string(allocation.write_id()) + " to transaction " +
                  std::to_string(allocation.txn_id()));
  }
  return NameOf(e.table()) + " write id " + JoinText(ids, ", ");
}

std::string PropertiesText(const v1::Event::PropertiesChanged& e) {
  std::vector<std::string> changes;
  for (const auto& [key, value] :
       std::map<std::string, std::string>(e.set().begin(), e.set().end()))
    changes.push_back(key + "=" + value);
  for (const std::string& key : e.unset()) changes.push_back(key + " removed");
  return NameOf(e.table()) + " properties: " + JoinText(changes, ", ");
}

std::string AlteredText(const v1::Event::TableAltered& e) {
  std::vector<std::string> changes;
  const std::string new_name = TableOf(e.new_name());
  const std::string dropped = Joined(e.dropped_partitions());
  if (!new_name.empty()) changes.push_back("renamed to " + new_name);
  if (e.columns_changed()) changes.push_back("columns changed");
  if (!dropped.empty()) changes.push_back("partitions dropped: " + dropped);
  return NameOf(e.table()) + " " + JoinText(changes, ", ");
}

std::string CompactionText(const v1::Event::CompactionChanged& e) {
  const std::string partition = e.partition();
  return fmt::format("compaction {} ({} of {}{}) is {}",
                     e.compaction_id(),
                     AsciiLower(EnumWord(e.type())),
                     NameOf(e.table()),
                     partition.empty() ? "" : "/" + partition,
                     AsciiLower(EnumWord(e.state())));
}

// What happened, in a sentence.
std::string EventSentence(const v1::Event& event) {
  switch (event.what_case()) {
    case v1::Event::kOpened: {
      const int64_t first = event.opened().first_txn_id();
      const int64_t last = event.opened().last_txn_id();
      return fmt::format("transaction{} {} opened", first == last ? "" : "s", Range(first, last));
    }
    case v1::Event::kCommitted:
      return CommittedText(event.committed());
    case v1::Event::kAborted:
      return AbortedText(event.aborted());
    case v1::Event::kWriteIdsAllocated:
      return AllocatedText(event.write_ids_allocated());
    case v1::Event::kWriteIdsTakenOver: {
      const auto& e = event.write_ids_taken_over();
      return fmt::format("{} write ids {} taken over",
                         NameOf(e.table()),
                         Range(e.first_write_id(), e.last_write_id()));
    }
    case v1::Event::kTableAdded:
      return NameOf(event.table_added().table()) +
             (event.table_added().registered() ? " registered" : " created");
    case v1::Event::kTableDropped:
      return fmt::format("{} dropped by transaction {}",
                         NameOf(event.table_dropped().table()),
                         event.table_dropped().txn_id());
    case v1::Event::kTableAltered:
      return AlteredText(event.table_altered());
    case v1::Event::kPropertiesChanged:
      return PropertiesText(event.properties_changed());
    case v1::Event::kPartitionsAdded:
      return NameOf(event.partitions_added().table()) +
             " partitions added: " + Joined(event.partitions_added().partitions());
    case v1::Event::kCompactionChanged:
      return CompactionText(event.compaction_changed());
    case v1::Event::WHAT_NOT_SET:
      break;
  }
  return "an event unknown to this skepctl; use --json";
}

std::string Line(const v1::Event& event, Zone zone) {
  const auto& revision = event.revision();
  const std::optional<Timestamp> time = TimeOf(event.time());
  return Printable(fmt::format("{}.{}  {}  {}",
                               revision.seq(),
                               revision.index(),
                               time ? FormatTime(*time, zone) : "",
                               EventSentence(event)));
}

// "41" or "41.3".
absl::StatusOr<v1::Revision> RevisionOf(const std::string& text) {
  const size_t dot = text.find('.');
  const std::optional<int64_t> seq = ParseInt64(text.substr(0, dot));
  const std::optional<int64_t> index =
      dot == std::string::npos ? std::optional<int64_t>(0) : ParseInt64(text.substr(dot + 1));
  if (seq && index && *seq >= 0 && *index >= 0 && *index <= INT32_MAX) {
    v1::Revision revision;
    revision.set_seq(*seq);
    revision.set_index(static_cast<int32_t>(*index));
    return revision;
  }
  return UsageError("--after " + Printable(text) +
                        " is not a revision; give its number as printed, such as 41 or 41.3",
                    {{"field", "after"}});
}

absl::StatusOr<v1::WatchEventsRequest> WatchRequest(const WatchEvents& options) {
  v1::WatchEventsRequest request;
  if (!options.after.empty()) {
    SKEP_ASSIGN_OR_RETURN(*request.mutable_after(), RevisionOf(options.after));
  }
  for (const std::string& text : options.tables) {
    SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(text, Scope::kDatabase));
    if (!resource.partition.empty()) {
      return UsageError(
          "--table takes DB or DB.TABLE: a partition's events are reported for its table",
          {{"field", "table"}});
    }
    if (resource.table.empty()) {
      request.add_databases(resource.database);
    } else {
      *request.add_tables() = ProtoName(resource.name());
    }
  }
  return request;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const WatchEvents& options) {
  const Output output = run.global().OutputOr(Output::kTable);
  const bool json = output == Output::kJson || output == Output::kJsonl;
  if (!json && output != Output::kTable) {
    return UsageError("watch events prints text, or JSON lines with --json", {{"field", "output"}});
  }
  SKEP_ASSIGN_OR_RETURN(const auto request, WatchRequest(options));
  int64_t left = run.global().limit;
  bool enough = false;
  absl::Status broken;
  std::string seen;
  const auto handle = [&](const v1::WatchEventsResponse& reply) {
    for (const v1::Event& event : reply.events()) {
      const absl::StatusOr<Json> object = json ? JsonOf(event) : Json();
      broken = object.status();
      if (!broken.ok()) return false;
      run.io().out << (json ? object->dump() : Line(event, ZoneOf(run))) << std::endl;
      enough = (left > 0 && --left == 0) || !run.io().out;
      if (enough) return false;
    }
    const auto& revision = reply.revision();
    seen = std::to_string(revision.seq());
    if (revision.index() != 0) seen += "." + std::to_string(revision.index());
    return true;
  };
  const absl::Status ended =
      run.io().watch_events(run.endpoint(), run.global().credentials, request, handle);
  if (!broken.ok()) return broken;
  if (enough) return kDone;
  if (!seen.empty()) run.Say("resume with --after " + seen);
  if (!ended.ok()) return ended;
  return kDone;
}

}  // namespace skep::cli
