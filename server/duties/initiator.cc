#include "server/duties/initiator.h"

#include <utility>

#include <absl/status/statusor.h>

#include "server/duties/clustering_rule.h"
#include "server/state/compaction/pools.h"
#include "server/state/files/files.h"
#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::duties {
namespace {

constexpr int64_t kHistoryLimit = 1'000;

}  // namespace

Initiator::Initiator(
    Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
    : Duty({.name = "initiator", .rest = options.interval}, port, executor, clock, fs),
      options_(std::move(options)) {}

void Initiator::Pass() {
  left_in_pass_ = options_.per_pass;
  if (!todo_.empty()) return NextCandidate();
  CollectDue();
  CollectChanged();
}

void Initiator::CollectChanged() {
  struct Answer {
    std::vector<state::Catalog::Changed> changed;
    CommitSeq seen;
  };
  Ask<Answer>(
      [since = seen_](
          state::State& state, state::Now, state::Unit& unit) -> absl::StatusOr<Answer> {
        // What this very unit changes may come after this command: it is taken by the next pass.
        return Answer{state.catalog().ChangedSince(since), CommitSeq(unit.seq().value() - 1)};
      },
      [this](absl::StatusOr<Answer> answer) {
        if (!answer.ok()) return Finish(answer.status());
        seen_ = answer->seen;
        for (state::Catalog::Changed& one : answer->changed)
          Enqueue({one.table, std::move(one.partition)});
        NextCandidate();
      });
}

void Initiator::CollectDue() {
  const Timestamp now = clock_.Now();
  for (auto it = due_.begin(); it != due_.end();) {
    if (it->second > now) {
      ++it;
      continue;
    }
    Enqueue(it->first);
    it = due_.erase(it);
  }
}

void Initiator::Enqueue(Candidate candidate) {
  if (!in_todo_.insert(candidate).second) return;
  todo_.push_back(std::move(candidate));
}

void Initiator::NextCandidate() {
  if (todo_.empty() || left_in_pass_ == 0 || stopping()) return RequestNext();
  --left_in_pass_;
  const Candidate candidate = std::move(todo_.front());
  todo_.pop_front();
  in_todo_.erase(candidate);
  Ask<Facts>(
      [candidate](state::State& state, state::Now, state::Unit&) -> absl::StatusOr<Facts> {
        Facts facts;
        absl::StatusOr<state::TableView> view = state.catalog().View(candidate.first);
        facts.table_gone = !view.ok();
        if (facts.table_gone) return facts;
        facts.unchecked = state.files().ConditionOf(candidate.first).awaits_check();
        facts.view = *std::move(view);
        state::ListCompactions of_object;
        of_object.table = facts.view.table.name;
        of_object.partition = candidate.second;
        of_object.limit = kHistoryLimit;
        facts.of_object = state.compactions().List(of_object);
        // A sort that is still waiting must not hold up what has become due since.
        std::erase_if(facts.of_object, [](const CompactionRow& row) {
          return state::IsAutomaticRebalance(row) && row.state == CompactionState::kInitiated;
        });
        facts.damaged = state.files().DamagedPartitions(candidate.first);
        return facts;
      },
      [this, candidate](absl::StatusOr<Facts> facts) {
        if (!facts.ok()) {
          Enqueue(candidate);
          return Finish(facts.status());
        }
        Consider(candidate, *facts);
      });
}

void Initiator::Consider(const Candidate& candidate, const Facts& facts) {
  if (facts.unchecked) PutOff(candidate, clock_.Now());
  if (facts.table_gone || facts.unchecked) return NextCandidate();
  const TableRow& table = facts.view.table;
  const std::string& partition = candidate.second;
  const std::optional<Obstacle> obstacle = FindObstacle(table,
                                                        partition,
                                                        facts.of_object,
                                                        options_.rules,
                                                        clock_.Now(),
                                                        facts.damaged,
                                                        facts.view.database);
  if (obstacle) {
    if (obstacle->until) PutOff(candidate, *obstacle->until);
    if (facts.damaged.contains(partition)) PutOff(candidate, clock_.Now());  // a repair is no write
    if (LogEnabled(LogLevel::kDebug)) {
      Log(LogLevel::kDebug,
          "initiator.skip",
          {{"table", ObjectName(table.name, partition)}, {"reason", obstacle->reason}});
    }
    if (obstacle->noted) return NoteNotInitiated(candidate, table.name, obstacle->reason);
    return NextCandidate();
  }
  const absl::StatusOr<Outlook> outlook = LookAtClustered(fs_,
                                                          table,
                                                          partition,
                                                          facts.view.write_ids,
                                                          facts.view.txns,
                                                          options_.rules,
                                                          clock_.Now(),
                                                          facts.view.naming);
  if (!outlook.ok()) {
    Fail(candidate, table.name, outlook.status());
    return NoteNotInitiated(candidate, table.name, MessageOf(outlook.status()));
  }
  if (outlook->recheck) PutOff(candidate, *outlook->recheck);
  state::EnqueueCompaction command{
      .table = table.name, .partition = partition, .initiator = options_.name};
  if (outlook->decision.type) {
    command.type = *outlook->decision.type;
    command.reason = outlook->decision.reason;
    if (outlook->urgent) command.initiator += "-urgent";  // see state::CanWait
    if (command.type == CompactionType::kMinor && outlook->after_write_id > 0)
      command.properties[kMergeAfterProperty] = std::to_string(outlook->after_write_id);
  } else if (const CompactionRow* failed = FindRetry(facts.of_object)) {
    command.type = failed->type;
    command.pool = failed->pool;
    command.reason = "retry of failed compaction " + failed->id.ToString();
  } else {
    return NextCandidate();
  }
  by_cost_.emplace(ReaderCost(outlook->facts, facts.view.reads),
                   std::pair(candidate, std::move(command)));
  NextCandidate();
}

void Initiator::RequestNext() {
  if (by_cost_.empty() || stopping()) return Finish(absl::OkStatus());
  const auto next = by_cost_.extract(by_cost_.begin());
  const Candidate& candidate = next.mapped().first;
  const state::EnqueueCompaction& command = next.mapped().second;
  Ask<state::EnqueuedCompaction>(
      [command](state::State& state, state::Now now, state::Unit& unit) {
        return state.compactions().Enqueue(command, now, unit);
      },
      [this, candidate, command](absl::StatusOr<state::EnqueuedCompaction> answer) {
        if (WasNotTaken(answer.status())) {
          Enqueue(candidate);
          return Finish(answer.status());
        }
        if (!answer.ok()) {
          // Dropped meanwhile, or not to be compacted after all: nothing to come back for.
          Fail(candidate, command.table, answer.status());
        } else if (answer->accepted) {
          Log(LogLevel::kInfo,
              "compaction.enqueue",
              {{"compaction_id", answer->id.value()},
               {"table", ObjectName(command.table, command.partition)},
               {"type", CompactionTypeName(command.type)},
               {"reason", command.reason}});
        }
        RequestNext();
      });
}

void Initiator::NoteNotInitiated(const Candidate& candidate,
                                 const TableName& name,
                                 const std::string& why) {
  state::EnqueueCompaction command;
  command.table = name;
  command.partition = candidate.second;
  command.initiator = options_.name;
  command.reason = why;
  Ask<CompactionId>(
      [command](state::State& state, state::Now now, state::Unit& unit) {
        return state.compactions().NoteNotInitiated(command, now, unit);
      },
      [this, candidate](const absl::StatusOr<CompactionId>& noted) {
        if (WasNotTaken(noted.status())) {
          Enqueue(candidate);
          return Finish(noted.status());
        }
        NextCandidate();  // a table that was dropped meanwhile needs no record
      });
}

void Initiator::PutOff(const Candidate& candidate, Timestamp until) {
  due_.insert_or_assign(candidate, until);
}

void Initiator::Fail(const Candidate& candidate,
                     const TableName& name,
                     const absl::Status& status) {
  PutOff(candidate, clock_.Now() + options_.retry);
  Log(LogLevel::kWarn,
      "initiator.candidate_failed",
      {{"table", ObjectName(name, candidate.second)},
       {"error", MessageOf(status)},
       {"retry_ms", options_.retry.count()}});
}

void Initiator::Finish(absl::Status status) {
  for (auto& [cost, wanted] : std::exchange(by_cost_, {})) Enqueue(std::move(wanted.first));
  const auto next = todo_.empty() ? PassResult::Next::kRest : PassResult::Next::kGoOn;
  EndPass({std::move(status), next});
}

}  // namespace skep::duties
