#include "client/metastore/assessment.h"

#include <algorithm>
#include <map>
#include <utility>

#include "client/catalog/warehouse_layout.h"
#include "client/metastore/cutover.h"
#include "client/metastore/hive_survey.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::client {
namespace {

class MetastoreAssessment {
 public:
  MetastoreAssessment(const SurveyContext& context,
                      const hive::ConnectionOptions& connection,
                      const std::vector<std::string>& only)
      : context_(context), metastore_(connection), only_(only) {}

  absl::StatusOr<Assessment> Run() && {
    SKEP_RETURN_IF_ERROR(FindVersion());
    SKEP_ASSIGN_OR_RETURN(databases_, ListUserDatabases(metastore_));
    for (const std::string& name : databases_) SKEP_RETURN_IF_ERROR(Choose(name));
    SKEP_ASSIGN_OR_RETURN(auto tables, SurveyMetastore(context_, metastore_, choice_));
    std::ranges::move(tables, std::back_inserter(result_.tables));
    std::ranges::sort(result_.tables, {}, &TableSurvey::name);
    SKEP_RETURN_IF_ERROR(Note("the views", FindViews()));
    SKEP_RETURN_IF_ERROR(Note("the compactions", FindFailedCompactions()));
    SKEP_RETURN_IF_ERROR(Note("the transactions", FindOldTransactions()));
    result_.metastore_calls = metastore_.calls();
    return std::move(result_);
  }

 private:
  // Returns the error if it ends the assessment.
  absl::Status Note(const std::string& what, const absl::Status& status) {
    if (status.ok() || absl::IsUnavailable(status)) return status;
    result_.unchecked.push_back(what + ": " + MessageOf(status));
    return absl::OkStatus();
  }

  absl::Status FindVersion() {
    SKEP_RETURN_IF_ERROR(Note("the transactions", metastore_.GetTxns().status()));
    if (metastore_.is_hive2()) {
      result_.version = "2";  // it gives another
      return absl::OkStatus();
    }
    SKEP_ASSIGN_OR_RETURN(result_.version, metastore_.Version());
    SKEP_ASSIGN_OR_RETURN(result_.is_hive3, IsHive3(metastore_));
    result_.can_promote = CheckFenceHolds(metastore_).ok();
    return absl::OkStatus();
  }

  absl::Status Choose(const std::string& name) {
    const bool is_whole = IsSelected({name, ""}, only_);
    const absl::StatusOr<hive::Database> database = metastore_.GetDatabase(name);
    if (absl::IsUnavailable(database.status())) return database.status();
    if (database.ok()) result_.roots.push_back(database->locationUri);
    const absl::Status usable =
        database.ok() ? hive::ToCatalog(*database).status() : database.status();
    if (!usable.ok()) {
      const Obstacle obstacle{database.ok() ? Step::kNone : Step::kMakeReadable, MessageOf(usable)};
      if (is_whole) result_.tables.push_back({.name = {name, "*"}, .obstacles = {obstacle}});
    } else if (is_whole) {
      choice_.names.push_back({name, ""});
    } else {
      const auto tables = metastore_.ListTables(name);
      if (!tables.ok()) return Note("the tables of " + name, tables.status());
      std::ranges::copy_if(*tables, std::back_inserter(choice_.names), [&](const TableName& table) {
        return IsSelected(table, only_);
      });
    }
    return absl::OkStatus();
  }

  absl::Status FindViews() {
    const Warnings warn([&](const std::string& text) { result_.unchecked.push_back(text); });
    SKEP_ASSIGN_OR_RETURN(result_.views, FindCrossingViews(metastore_, warn));
    const auto is_selected = [&](const TableName& name) { return IsSelected(name, only_); };
    std::erase_if(result_.views, [&](const CrossingView& view) {
      return !is_selected(view.name) && std::ranges::none_of(view.sources, is_selected);
    });
    return absl::OkStatus();
  }

  absl::Status FindFailedCompactions() {
    SKEP_ASSIGN_OR_RETURN(entries_, metastore_.AllCompactions());
    std::map<std::pair<TableName, std::string>, const hive::CompactionEntry*> last;
    for (const hive::CompactionEntry& entry : entries_) {
      if (entry.state == hive::kStateFailed || entry.state == hive::kStateSucceeded ||
          entry.state == hive::kStateReady)
        last[{TableOf(entry), entry.partitionname}] = &entry;
    }
    for (const auto& [place, entry] : last) {
      const auto table =
          std::ranges::lower_bound(result_.tables, place.first, {}, &TableSurvey::name);
      if (entry->state == hive::kStateFailed && table != result_.tables.end() &&
          table->name == place.first && !table->is_promoted)
        result_.failed_compactions.push_back(*entry);
    }
    return absl::OkStatus();
  }

  absl::Status FindOldTransactions() {
    SKEP_ASSIGN_OR_RETURN(const std::vector<hive::TxnInfo> txns, metastore_.ListTxns());
    const Timestamp limit = context_.clock.Now() - kOldTransaction;
    for (const hive::TxnInfo& txn : txns) {
      if (txn.startedTime == 0 || Timestamp(std::chrono::milliseconds(txn.startedTime)) > limit)
        continue;
      if (txn.state == hive::TxnState::OPEN) result_.old_open.push_back({txn});
      if (txn.state == hive::TxnState::ABORTED) result_.old_aborted.push_back(txn);
    }
    return result_.old_open.empty() ? absl::OkStatus() : FindWhatIsHeldUp();
  }

  absl::Status FindWhatIsHeldUp() {
    std::map<int64_t, std::set<TableName>> locked;
    for (const std::string& database : databases_) {
      SKEP_ASSIGN_OR_RETURN(const auto locks, metastore_.LocksIn(database));
      for (const auto& lock : locks) locked[lock.txnid].insert({database, lock.tablename});
    }
    for (OldTransaction& txn : result_.old_open) {
      txn.locked = locked[txn.info.id];
      for (const hive::CompactionEntry& entry : entries_) {
        // Hive 4's cleaner waits for older transactions, and Hive 3's for locks.
        const int64_t newest = std::max(entry.nextTxnId, entry.txnId);
        if (entry.state == hive::kStateReady &&
            (newest > 0 ? txn.info.id <= newest : txn.locked.contains(TableOf(entry))))
          txn.uncleaned.insert(TableOf(entry));
      }
    }
    return absl::OkStatus();
  }

  const SurveyContext& context_;
  hive::MetastoreClient metastore_;
  const std::vector<std::string>& only_;
  std::set<std::string> databases_;
  TableChoice choice_;
  std::vector<hive::CompactionEntry> entries_;
  Assessment result_;
};

}  // namespace

absl::StatusOr<Assessment> AssessMetastore(const SurveyContext& context,
                                           const hive::ConnectionOptions& connection,
                                           const std::vector<std::string>& only) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(connection).status());
  return MetastoreAssessment(context, connection, only).Run();
}

}  // namespace skep::client
