#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/duties/duty.h"
#include "server/duties/initiator_rules.h"
#include "server/duties/table_facts.h"
#include "server/state/compaction/compactions.h"

namespace skep::duties {

// Looks for tables and partitions that want compaction and enqueues it.
//
// A pass takes what was written since the pass before and what was put off until now; the first
// pass after a load of the state takes every table and partition, since what was written before is
// not known. One that fails is put off and the others go on. At its end, a pass enqueues first what
// costs readers most: the number of deltas times the reads of the table.
//
// Confined to the tasks of its executor, of which one runs at a time; Start, Wake, Stop and status
// are thread-safe.
class Initiator final : public Duty {
 public:
  struct Options {
    std::string name = "initiator";  // in compactions: "host-initiator"
    std::chrono::milliseconds interval{300'000};
    std::chrono::milliseconds retry{300'000};  // for one whose directory could not be looked at
    int64_t per_pass = 1'000;  // candidates; the rest follows at once in the next pass
    InitiatorRules rules;
  };

  // All must outlive the initiator.
  Initiator(
      Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs);

 private:
  using Candidate = std::pair<TableId, std::string>;  // partition "" = the table

  // What the loop knows of a candidate. `table_gone`: nothing else is set.
  struct Facts {
    bool table_gone = false;
    bool unchecked = false;  // the table, since the start
    state::TableView view;
    std::vector<CompactionRow> of_object;
    std::set<std::string> damaged;  // partitions
  };

  void Pass() override;
  void CollectChanged();
  void CollectDue();
  void Enqueue(Candidate candidate);
  void NextCandidate();
  void Consider(const Candidate& candidate, const Facts& facts);
  void RequestNext();
  void NoteNotInitiated(const Candidate& candidate, const TableName& name, const std::string& why);
  void PutOff(const Candidate& candidate, Timestamp until);
  void Fail(const Candidate& candidate, const TableName& name, const absl::Status& status);
  void Finish(absl::Status status);

  const Options options_;

  // Of the running pass.
  int64_t left_in_pass_ = 0;
  std::multimap<int64_t, std::pair<Candidate, state::EnqueueCompaction>, std::greater<>> by_cost_;

  CommitSeq seen_;  // everything up to here was taken
  std::deque<Candidate> todo_;
  std::set<Candidate> in_todo_;
  std::map<Candidate, Timestamp> due_;
};

}  // namespace skep::duties
