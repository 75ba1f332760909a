#include "server/metastore/requests.h"

#include <optional>

#include "server/duties/table_facts.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

std::optional<int64_t> TakeNumber(std::string_view& text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const std::optional<int64_t> number = ParseInt64(text.substr(0, colon));
  text.remove_prefix(colon + 1);
  return number;
}

// The length counts Java's UTF-16 units. -1 stands for null.
std::optional<std::string> TakeString(std::string_view& text) {
  std::optional<int64_t> units = TakeNumber(text);
  if (!units) return std::nullopt;
  size_t bytes = 0;
  while (*units > 0 && bytes < text.size()) {
    const auto lead = static_cast<uint8_t>(text[bytes]);
    bytes += lead < 0xC0 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
    *units -= lead < 0xF0 ? 1 : 2;
  }
  if (*units > 0 || bytes > text.size()) return std::nullopt;
  std::string value(text.substr(0, bytes));
  text.remove_prefix(bytes);
  return value;
}

}  // namespace

absl::StatusOr<Properties> ParseRequestProperties(std::string_view text) {
  Properties properties;
  if (text.empty()) return properties;
  std::string_view rest = text;
  int64_t count = TakeNumber(rest).value_or(-1);
  for (; count > 0; --count) {
    const std::optional<std::string> key = TakeString(rest);
    const std::optional<std::string> value = TakeString(rest);
    if (!key || !value) break;
    properties[*key] = *value;
  }
  if (count == 0 && rest.empty()) return properties;
  return MakeError(ErrorReason::kInvalidRequest,
                   "cannot parse the request's properties '" + Printable(text) +
                       "'; request the compaction without them");
}

hive::CompactionInfoStruct InfoOf(const hive::CompactionEntry& entry) {
  hive::CompactionInfoStruct info;
  info.__set_id(entry.id);
  info.__set_dbname(entry.dbname);
  info.__set_tablename(entry.tablename);
  if (!entry.partitionname.empty()) info.__set_partitionname(entry.partitionname);
  info.__set_type(entry.type);
  info.__set_poolname(entry.poolName);
  return info;
}

CompactionType TypeOf(hive::CompactionType::type type) {
  if (type == hive::CompactionType::MINOR) return CompactionType::kMinor;
  return type == hive::CompactionType::REBALANCE ? CompactionType::kRebalance
                                                 : CompactionType::kMajor;
}

absl::Status Enqueue(hive::MetastoreClient& client,
                     const hive::CompactionInfoStruct& info,
                     const std::string& initiator,
                     std::string_view reason) {
  hive::CompactionRequest request;
  request.__set_dbname(info.dbname);
  request.__set_tablename(info.tablename);
  if (!info.partitionname.empty()) request.__set_partitionname(info.partitionname);
  request.__set_type(info.type);
  request.__set_initiatorId(initiator);
  // SHOW COMPACTIONS calls the pool without a name "default".
  if (!info.poolname.empty() && info.poolname != "default") request.__set_poolName(info.poolname);
  if (info.numberOfBuckets > 0) request.__set_numberOfBuckets(info.numberOfBuckets);
  SKEP_ASSIGN_OR_RETURN(const Properties properties, ParseRequestProperties(info.properties));
  if (!properties.empty()) request.__set_properties(properties);
  SKEP_ASSIGN_OR_RETURN(const hive::CompactionResponse response, client.Compact(request));
  Log(LogLevel::kInfo,
      response.accepted ? "compaction.enqueued" : "compaction.not_enqueued",
      {{"compaction_id", response.id},
       {"table", ObjectName({info.dbname, info.tablename}, info.partitionname)},
       {"type", CompactionTypeName(TypeOf(info.type))},
       {"reason", response.accepted ? reason : response.errormessage}});
  return absl::OkStatus();
}

}  // namespace skep::metastore
