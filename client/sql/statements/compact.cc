// ALTER TABLE ... COMPACT and CONCATENATE.

#include <map>

#include "client/ddl/create_table.h"
#include "client/session/pending_compaction.h"
#include "client/sql/statements/statements.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/hive/row_order.h"

namespace skep::sql {
namespace {

using client::PendingCompaction;

absl::Status AwaitResults(Context& context, std::span<PendingCompaction> compactions) {
  const auto name_of = [](const PendingCompaction& one) {
    return "compaction " + std::to_string(one.last().compaction_id());
  };
  SKEP_RETURN_IF_ERROR(
      client::AwaitCompactions(context.session(), compactions, [&](const PendingCompaction& one) {
        if (!context.interrupted) return absl::OkStatus();
        return absl::CancelledError("interrupted; " + name_of(one) + " continues");
      }));
  for (const PendingCompaction& one : compactions) {
    if (!one.succeeded()) {
      return MakeError(ErrorReason::kCompactionFailed,
                       name_of(one) + " did not succeed: " + one.last().error_message(),
                       {{"compactionId", std::to_string(one.last().compaction_id())}});
    }
    if (one.last().state() == v1::COMPACTION_STATE_REFUSED && one.last().nothing_to_do())
      context.message += "; " + name_of(one) + " had nothing to do";
  }
  return absl::OkStatus();
}

// Returns the text that ParseRowOrder reads.
std::string TakeRowOrder(Parser& parser) {
  std::vector<std::string> keys;
  do {
    std::string& key = keys.emplace_back("`" + parser.TakeIdentifier("a column name") + "` ");
    key += parser.TryOneOf({"ASC", "DESC"});
    key.append(" ").append(parser.TryOneOf({"NULLS FIRST", "NULLS LAST"}));
  } while (parser.Try(","));
  return JoinText(keys, ", ");
}

void TryRowOrder(Parser& parser, client::CompactionRequest* request) {
  const std::string property(kRebalanceOrderProperty);
  if (request->properties.contains(property) || !parser.Try("ORDER BY")) return;
  const bool interleaved = parser.Try("ZORDER (");
  const std::string columns = TakeRowOrder(parser);
  if (interleaved) parser.Expect(")");
  request->properties[property] = interleaved ? "zorder(" + columns + ")" : columns;
}

client::CompactionRequest TakeCompaction(Parser& parser, bool* wait) {
  static const std::map<std::string, client::CompactionKind> kinds = {
      {"major", client::CompactionKind::kMajor},
      {"minor", client::CompactionKind::kMinor},
      {"rebalance", client::CompactionKind::kRebalance}};
  client::CompactionRequest request;
  *wait = parser.Try("CONCATENATE");
  if (*wait) return request;
  parser.Expect("COMPACT");
  const size_t offset = parser.offset();
  const auto kind = kinds.find(AsciiLower(parser.TakeString("'major', 'minor' or 'rebalance'")));
  if (kind == kinds.end()) {
    parser.Fail(offset, "expected 'major', 'minor' or 'rebalance'");
    return request;
  }
  request.kind = kind->second;
  if (parser.Try("CLUSTERED INTO")) {
    request.buckets = parser.Check(parser.tokens().ExpectNumber("the number of buckets"));
    parser.Expect("BUCKETS");
  }
  TryRowOrder(parser, &request);
  *wait = parser.Try("AND WAIT");
  if (parser.Try("POOL")) request.pool = parser.TakeString("a pool in quotes");
  return request;
}

// As in Hive, only the names with the prefix are table properties. The others tune its job.
Properties OutputProperties(const Context& context, const Properties& overrides) {
  Properties properties;
  for (const auto& [key, value] : overrides) {
    const bool prefixed = key.starts_with(kOverridePrefix);
    const std::string name = AsciiLower(prefixed ? key.substr(kOverridePrefix.size()) : key);
    if (!MayCompactionOverride(name) && name != kTargetFileSizeProperty) {
      context.environment.warn(Printable(key) + " has no effect on a compaction");
    } else if (prefixed) {
      properties[name] = value;
    } else {
      context.environment.warn(Printable(key) + " has no effect, as in Hive; write " +
                               std::string(kOverridePrefix) + name);
    }
  }
  return properties;
}

}  // namespace

absl::Status Compact(Context& context, const Name& name, const PartitionTerms& terms) {
  bool wait = false;
  client::CompactionRequest request = TakeCompaction(context.parser, &wait);
  Properties overrides;
  if (context.parser.Try("WITH OVERWRITE TBLPROPERTIES"))
    context.parser.Check(ddl::TakeProperties(context.parser.tokens(), &overrides));
  TryRowOrder(context.parser, &request);  // Hive's manual has it earlier, and its grammar here
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  if (table.temporary)
    return context.parser.ErrorAt(
        name.offset,
        "a temporary table is not compacted; INSERT OVERWRITE rewrites it",
        ErrorReason::kNotSupported);
  request.properties.merge(OutputProperties(context, overrides));
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> partitions,
                        context.MatchPartitions(table, terms));
  if (partitions.empty() && !terms.empty()) return context.NoSuchPartition(terms);
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  request.table = table.name;
  std::vector<PendingCompaction> answered;
  SKEP_RETURN_IF_ERROR(PendingCompaction::EnqueueAll(
      context.session(), request, partitions, PendingCompaction::Joins::kUnstarted, &answered));
  std::vector<PendingCompaction> compactions;
  for (PendingCompaction& one : answered) {
    const bool is_new = one.reply().accepted();
    if (!is_new && one.is_own()) context.environment.warn(one.reply().message());
    if (!wait && !one.is_own())
      context.environment.warn(
          one.reply().message() +
          ", so none was queued; ask again when it has ended, or add AND WAIT");
    if (is_new || wait) compactions.push_back(std::move(one));
  }
  context.message =
      Counted(std::ssize(compactions), "compaction") + (wait ? " finished" : " queued");
  return wait ? AwaitResults(context, compactions) : absl::OkStatus();
}

}  // namespace skep::sql
