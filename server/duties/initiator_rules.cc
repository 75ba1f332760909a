#include "server/duties/initiator_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/duties/table_facts.h"
#include "storage/acid/obsolete.h"
#include "storage/base/backoff.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/table/inspect/trino_misreads.h"
#include "storage/compact/sizes.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

// Whether the cause of a failure may have ended by now. Only another attempt can tell.
bool MayHavePassed(const CompactionRow& failed, bool is_damaged) {
  using enum ErrorReason;
  const ErrorReason reason = ParseReasonName(failed.error_reason).value_or(kUnspecified);
  if (reason == kCorruptFile || reason == kMalformedDirectory) return !is_damaged;
  return reason == kStorageUnwritable || reason == kStorageUnreadable ||
         reason == kTableAheadOfStore;
}

// IN-6: the newest finished ones have all failed.
std::optional<Obstacle> TooManyFailures(std::span<const CompactionRow> of_object,
                                        bool is_damaged,
                                        const InitiatorRules& rules,
                                        Timestamp now) {
  int64_t failed = 0;
  int64_t passing = 0;
  const CompactionRow* latest = nullptr;
  for (auto it = of_object.rbegin(); it != of_object.rend() && failed < rules.failed_threshold;
       ++it) {
    // One whose cleaning was given up or is not wanted has merged all the same.
    const bool merged = it->state == CompactionState::kSucceeded ||
                        it->state == CompactionState::kReadyForCleaning ||
                        !it->published_seq.is_none();
    if (merged) break;
    if (it->state != CompactionState::kFailed) continue;
    if (latest == nullptr) latest = &*it;
    ++(MayHavePassed(*it, is_damaged) ? passing : failed);
  }
  if (latest == nullptr) return std::nullopt;
  if (failed < rules.failed_threshold || MayHavePassed(*latest, is_damaged)) {
    auto pause = Backoff(failed + passing - 1, rules.failed_backoff, 256 * rules.failed_backoff);
    // These attempts do not end, and each may fill the disk again.
    if (passing > 1) pause = std::max(pause, 10 * (latest->end_time - latest->start_time));
    const Timestamp retry = latest->end_time + pause;
    if (now >= retry) return std::nullopt;
    return Obstacle{fmt::format("compaction {} failed; the next attempt is at {}",
                                latest->id.value(),
                                FormatRfc3339(retry)),
                    retry};
  }
  Obstacle obstacle;
  obstacle.noted = true;
  obstacle.reason = fmt::format("the last {} compactions failed, compaction {} with: {}",
                                failed,
                                latest->id.value(),
                                latest->error);
  if (rules.failed_retry.count() > 0) {
    obstacle.until = latest->enqueue_time + rules.failed_retry;
    if (now >= *obstacle.until) return std::nullopt;
    obstacle.reason +=
        fmt::format("; it will be retried at {} or on request", FormatRfc3339(*obstacle.until));
  }
  if (is_damaged) obstacle.reason += "; a repair of its files ends the wait";
  return obstacle;
}

// IN-2: counts the aborted writes whose rows may still be in the directory.
void WeighAborts(fs::FileSystem& fs,
                 const std::string& dir,
                 const acid::Listing& listing,
                 const WriteIdSnapshot& view,
                 const InitiatorRules& rules,
                 Timestamp now,
                 Outlook* outlook) {
  acid::Listing holders;
  Timestamp oldest = now;
  for (const acid::AcidDir& listed : listing.dirs) {
    const acid::AcidDirName& name = listed.name;
    if (listed.IsCompactedBase() || !name.visibility.is_none()) continue;
    if (name.max_write_id > view.ids.high) continue;
    if (view.ids.aborted.CountWithin(name.min_write_id, name.max_write_id) == 0) continue;
    const std::string path = fs::JoinPath(dir, name.name);
    if (fs.Stat(fs::JoinPath(path, acid::kManifestFile)).ok()) continue;  // compacted already
    holders.dirs.push_back(listed);
    oldest = std::min(oldest, fs::DirectoryTime(fs, path).value_or(now));
  }
  outlook->facts.too_many_aborts =
      acid::WriteIdsOnDisk(holders, view.ids.aborted).Count() > rules.aborted_count;
  if (holders.dirs.empty() || rules.aborted_age.count() == 0) return;
  outlook->facts.old_abort = now >= oldest + rules.aborted_age;
  if (!outlook->facts.old_abort) outlook->recheck = oldest + rules.aborted_age;
}

compact::CostFacts CostFactsOf(fs::FileSystem& fs,
                               const std::string& dir,
                               const acid::Selection& selection,
                               const compact::Sizes& sizes,
                               OutputNaming naming,
                               Timestamp now) {
  // A time far in the future is as unknown as none.
  const auto age_of = [&](const acid::AcidDir& one) {
    const auto time = fs::DirectoryTime(fs, fs::JoinPath(dir, one.name.name));
    return std::chrono::abs(now - time.value_or(Timestamp()));
  };
  compact::CostFacts cost{.groups = compact::GroupDeltas(selection, sizes),
                          .quiet_for = age_of(selection.deltas.back()),
                          .naming = NamingAt(fs, dir, naming)};
  if (selection.base) cost.base_age = age_of(*selection.base);
  return cost;
}

}  // namespace

const CompactionRow* FindRetry(std::span<const CompactionRow> of_object) {
  for (auto it = of_object.rbegin(); it != of_object.rend(); ++it) {
    if (it->state == CompactionState::kNotInitiated) continue;
    const bool failed = it->state == CompactionState::kFailed && it->published_seq.is_none();
    return failed && it->type != CompactionType::kRebalance ? &*it : nullptr;
  }
  return nullptr;
}

std::optional<Obstacle> FindObstacle(const TableRow& table,
                                     const std::string& partition,
                                     std::span<const CompactionRow> of_object,
                                     const InitiatorRules& rules,
                                     Timestamp now,
                                     const std::set<std::string>& damaged_partitions,
                                     const Properties& database) {
  if (table.kind == TableKind::kView) return Obstacle{"it is a view", {}};
  if (!IsTransactional(table.kind)) return Obstacle{"the table is external", {}};
  if (!Ownership(table).may_write())
    return Obstacle{"it is a replica, which gets its source's compactions", {}};
  if (table.properties.contains(kUnfinishedPromotionProperty))
    return Obstacle{"its promotion is unfinished; run `skepctl promote` again", {}};
  if (IsLeftToHive2(table))
    return Obstacle{"Hive 2 could not read the result; run `" + UpgradeCommand(table.name) + "`", {}};
  for (const CompactionRow& row : of_object) {
    if (row.state == CompactionState::kInitiated || row.state == CompactionState::kWorking) {
      return Obstacle{
          fmt::format("compaction {} is {}", row.id.value(), CompactionStateName(row.state)), now};
    }
  }
  if (auto obstacle =
          TooManyFailures(of_object, damaged_partitions.contains(partition), rules, now))
    return obstacle;
  // As in Hive 4, the database's value counts even if it is false.
  if (compact::AutoCompactionIsOff(database))
    return Obstacle{"the database has NO_AUTO_COMPACTION=true", {}};
  if (compact::AutoCompactionIsOff(table.properties) &&
      !AsciiEqualsIgnoreCase(PropertyIgnoreCase(database, kNoAutoCompactionProperty), "false"))
    return Obstacle{"the table has NO_AUTO_COMPACTION=true", {}};
  if (partition.empty() && !table.schema.partition_columns.empty()) {
    return Obstacle{"a partitioned table is compacted by partition", {}};
  }
  return std::nullopt;
}

void ApplyPolicy(const Properties& properties,
                 const InitiatorRules& rules,
                 Timestamp now,
                 absl::FunctionRef<compact::CostFacts()> cost_facts,
                 Outlook* outlook) {
  outlook->decision = compact::Decide(outlook->facts, outlook->thresholds);
  if (!rules.cost || !compact::WeighsCost(outlook->facts, *rules.cost) ||
      compact::HasThresholds(properties))
    return;
  const auto decision = compact::DecideByCost(outlook->facts, cost_facts(), *rules.cost);
  outlook->decision = decision;
  outlook->thresholds = decision.thresholds;
  outlook->after_write_id = decision.after_write_id;
  if (const auto delay = decision.recheck_in)
    outlook->recheck = std::min(outlook->recheck.value_or(Timestamp::max()), now + *delay);
}

absl::StatusOr<Outlook> LookAt(fs::FileSystem& fs,
                               const std::string& dir,
                               const Properties& properties,
                               const WriteIdSnapshot& write_ids,
                               const acid::Visibility& visibility,
                               const InitiatorRules& rules,
                               Timestamp now,
                               OutputNaming naming) {
  Outlook outlook;
  SKEP_ASSIGN_OR_RETURN(outlook.thresholds, compact::ThresholdsOf(properties, rules.thresholds));
  absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, dir);
  if (absl::IsNotFound(listing.status())) {
    outlook.decision.reason = MessageOf(table::MissingIfNotFound(listing.status(), dir));
    return outlook;
  }
  SKEP_RETURN_IF_ERROR(listing.status());
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(*listing, write_ids.ForCompactor(), visibility));
  SKEP_ASSIGN_OR_RETURN(const compact::Sizes sizes, compact::MeasureSelection(fs, dir, selection));
  outlook.facts = compact::FactsOf(selection, sizes);
  std::optional<table::TrinoMisread> misread;
  if (rules.trino.compacts_misread_partitions()) {
    SKEP_ASSIGN_OR_RETURN(misread,
                          table::FindTrinoMisread(fs, dir, *listing, write_ids, visibility));
  }
  std::erase_if(listing->dirs, [&](const acid::AcidDir& listed) {
    return std::ranges::binary_search(selection.obsolete, listed.name.name);
  });
  WeighAborts(fs, dir, *listing, write_ids.ForCompactor(), rules, now, &outlook);
  const auto cost_facts = [&] { return CostFactsOf(fs, dir, selection, sizes, naming, now); };
  ApplyPolicy(properties, rules, now, cost_facts, &outlook);
  outlook.urgent = misread && misread->waits_for == 0;
  if (outlook.urgent) outlook.decision = {CompactionType::kMajor, misread->cause};
  // The unused transactions of a batch end without changing the partition.
  if (misread && misread->waits_for != 0) outlook.recheck = now;
  return outlook;
}

}  // namespace skep::duties
