#include "server/metastore/metastore_initiator.h"

#include <chrono>
#include <utility>

#include "server/duties/table_facts.h"
#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::metastore {
namespace {

constexpr std::string_view kSkippedEvent = "initiator.skipped";

CompactionState StateOf(std::string_view state) {
  if (state == hive::kStateInitiated) return CompactionState::kInitiated;
  if (state == hive::kStateWorking) return CompactionState::kWorking;
  if (state == hive::kStateReady) return CompactionState::kReadyForCleaning;
  if (state == hive::kStateSucceeded) return CompactionState::kSucceeded;
  return state == hive::kStateFailed ? CompactionState::kFailed : CompactionState::kRefused;
}

CompactionRow RowOf(const hive::CompactionEntry& entry) {
  return {.id = CompactionId(entry.id),
          .type = TypeOf(entry.type),
          .state = StateOf(entry.state),
          .error = entry.errorMessage,
          .enqueue_time = Timestamp(std::chrono::milliseconds(entry.enqueueTime)),
          .end_time = Timestamp(std::chrono::milliseconds(entry.endTime))};
}

bool IsTurnedOff(const Properties& properties) {
  // A replica's files must stay as they are until its first incremental load.
  return compact::AutoCompactionIsOff(properties) ||
         PropertyIgnoreCase(properties, "hive.repl.first.inc.pending") == "true";
}

}  // namespace

MetastoreInitiator::MetastoreInitiator(Options options,
                                       const hive::ConnectionOptions& connection,
                                       Clock& clock,
                                       fs::FileSystem& fs)
    : options_(std::move(options)), clock_(clock), fs_(fs), client_(connection) {}

absl::Status MetastoreInitiator::RunPass(const StopCheck& check_stop) {
  if (clock_.MonoNow() >= next_full_pass_) {
    settled_.clear();
    next_full_pass_ = clock_.MonoNow() + std::chrono::hours(1);
  }
  return ForEachWrittenTable(client_, check_stop, kSkippedEvent, [&](const WriteIdSnapshot& ids) {
    const auto seen = settled_.find(ids.table);
    const bool unchanged = seen != settled_.end() && seen->second == ids.ids;
    return unchanged ? absl::OkStatus() : VisitTable(ids, check_stop);
  });
}

absl::Status MetastoreInitiator::VisitTable(const WriteIdSnapshot& write_ids,
                                            const StopCheck& check_stop) {
  const TableName& name = write_ids.table;
  SKEP_ASSIGN_OR_RETURN(const hive::Database database, client_.GetDatabase(name.database));
  SKEP_ASSIGN_OR_RETURN(const hive::Table table, client_.GetTable(name));
  if (IsTurnedOff(database.parameters) || IsTurnedOff(table.parameters)) return absl::OkStatus();
  Survey survey{.database = database.parameters};
  // In this order, so that the snapshot sees every compaction that the history calls finished.
  SKEP_ASSIGN_OR_RETURN(const auto entries, client_.CompactionsOf(name));
  for (const auto& entry : entries) survey.history[entry.partitionname].push_back(RowOf(entry));
  SKEP_ASSIGN_OR_RETURN(survey.visibility.txns, client_.GetTxns());
  SKEP_ASSIGN_OR_RETURN(survey.write_ids, client_.GetWriteIds(name, survey.visibility.txns));

  const auto visit = [&](const hive::Partition* partition) {
    absl::Status status = Consider(table, partition, survey);
    if (absl::IsUnavailable(status)) return status;
    if (!status.ok()) {
      Log(ReasonOf(status) == ErrorReason::kNotSupported ? LogLevel::kDebug : LogLevel::kWarn,
          kSkippedEvent,
          {{"table", name.ToString()}, {"error", MessageOf(status)}});
    }
    return check_stop();
  };
  SKEP_RETURN_IF_ERROR(
      table.partitionKeys.empty()
          ? visit(nullptr)
          : client_.ForEachPartition(name, [&](const hive::Partition& p) { return visit(&p); }));
  if (survey.settled) settled_[name] = survey.write_ids.ids;
  return absl::OkStatus();
}

absl::Status MetastoreInitiator::Consider(const hive::Table& table,
                                          const hive::Partition* partition,
                                          Survey& survey) {
  SKEP_ASSIGN_OR_RETURN(const Target target, MakeTarget(table, partition));
  hive::CompactionInfoStruct request;
  request.__set_type(hive::CompactionType::MAJOR);
  SKEP_RETURN_IF_ERROR(CheckCompactable(target, request));
  if (IsTurnedOff(target.partition_properties)) return absl::OkStatus();
  const Timestamp now = clock_.Now();
  const std::vector<CompactionRow>& history = survey.history[target.partition];
  if (const auto obstacle =
          duties::FindObstacle(target.table, target.partition, history, options_.rules, now)) {
    if (!obstacle->noted) {
      survey.settled = false;
      return absl::OkStatus();
    }
    return MakeError(ErrorReason::kOperationNotAllowed,
                     Printable(target.directory) + ": " + obstacle->reason);
  }
  SKEP_ASSIGN_OR_RETURN(const duties::Outlook outlook,
                        duties::LookAt(fs_,
                                       target.directory,
                                       target.table.properties,
                                       survey.write_ids,
                                       survey.visibility,
                                       options_.rules,
                                       now));
  if (!outlook.decision.type) return absl::OkStatus();
  if (outlook.decision.type == CompactionType::kMinor) request.type = hive::CompactionType::MINOR;
  request.__set_dbname(target.table.name.database);
  request.__set_tablename(target.table.name.table);
  request.__set_partitionname(target.partition);
  request.__set_poolname(options_.pool);
  for (const Properties* properties : {&std::as_const(survey.database), &target.table.properties}) {
    const std::string pool = PropertyIgnoreCase(*properties, kWorkerPoolProperty);
    if (!pool.empty()) request.__set_poolname(pool);
  }
  // While a request is queued, Hive would refuse a manual one.
  if (options_.pools.NextStart(request.poolname, now) > now) {
    survey.settled = false;
    return absl::OkStatus();
  }
  return Enqueue(client_, request, options_.name, outlook.decision.reason);
}

}  // namespace skep::metastore
