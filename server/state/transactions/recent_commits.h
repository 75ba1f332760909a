#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "storage/model/ids.h"
#include "storage/model/snapshot.h"

namespace skep::state {

// Which transaction committed which write ids, for clients whose snapshot is a list of
// transactions. Memory only. Confined to the loop thread.
class RecentCommits {
 public:
  struct Commit {
    CommitSeq seq;
    TxnId txn;
    TxnId highest_txn;  // given out by then
    TableId table;      // none: it had no write id
    WriteId write_id;
  };

  // Once for each table of a transaction, one after the other.
  void Add(const Commit& commit) { commits_.push_back(commit); }
  // The commits so far, of transactions up to `highest_txn`, are unknown.
  void StartAfter(TxnId highest_txn) { forgotten_ = highest_txn; }
  // Keeps what a snapshot at `oldest` cannot see, and some more for callers without a transaction.
  void Trim(CommitSeq oldest) {
    while (commits_.size() > (commits_.empty() || commits_.front().seq > oldest ? kMost : kLeast)) {
      const TxnId txn = commits_.front().txn;
      forgotten_ = std::max(forgotten_, txn);
      while (!commits_.empty() && commits_.front().txn == txn) commits_.pop_front();
    }
  }

  // The table's write ids that were committed by transactions above `high` or in `listed`, all of
  // which have committed. Unset if some may have been forgotten.
  std::optional<std::vector<int64_t>> Of(TableId table,
                                         TxnId high,
                                         const std::set<TxnId>& listed) const {
    if (forgotten_ > high) return std::nullopt;
    std::vector<int64_t> ids;
    std::set<TxnId> unseen = listed;
    for (auto it = commits_.rbegin(); it != commits_.rend(); ++it) {
      if (it->highest_txn <= high && unseen.empty() && !listed.contains(it->txn)) break;
      unseen.erase(it->txn);
      if (it->table == table && (it->txn > high || listed.contains(it->txn)))
        ids.push_back(it->write_id.value());
    }
    return unseen.empty() ? std::optional(ids) : std::nullopt;
  }

 private:
  static constexpr size_t kLeast = 10'000;
  static constexpr size_t kMost = 1'000'000;

  std::deque<Commit> commits_;  // oldest first
  TxnId forgotten_;             // the highest whose commit may be missing
};

}  // namespace skep::state
