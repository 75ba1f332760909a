#include "server/duties/worker.h"

#include <algorithm>

#include "server/duties/ask.h"
#include "server/duties/attempt.h"
#include "server/duties/groups.h"
#include "server/duties/table_facts.h"
#include "storage/base/parallel.h"
#include "storage/base/task_runner.h"
#include "storage/compact/stripe_plan.h"

namespace skep::duties {

compact::CompactionRequest JobOf(fs::FileSystem& fs, const state::ClaimedCompaction& claimed) {
  compact::CompactionRequest request;
  request.directory = PartitionDirectory(claimed.table.location, claimed.row.partition);
  request.type = claimed.row.type;
  request.txn = claimed.row.txn;
  request.write_ids = claimed.write_ids;
  request.visibility = VisibilityOf(claimed.table, claimed.txns);
  request.columns = claimed.table.schema.columns;
  request.properties = claimed.table.properties;
  request.kind = claimed.table.kind;
  request.format = claimed.table.format;
  request.bucketed = claimed.table.schema.bucketing.bucketed();
  request.naming = NamingAt(fs, claimed.table.location, claimed.naming);
  request.rebalance_buckets = claimed.row.buckets;
  request.write_id = claimed.write_id;
  request.needs_placeholder = claimed.needs_placeholder;
  request.recorded = claimed.files.value_or(FileRecord());
  return request;
}

Worker::Worker(Options options,
               state::WorkerQueue& queue,
               Executor& executor,
               Clock& clock,
               fs::FileSystem& fs)
    : options_(std::move(options)),
      queue_(queue),
      executor_(executor),
      clock_(clock),
      fs_(fs),
      pacer_({.name = "worker", .rest = options_.rest, .max_delay = std::chrono::seconds(10)},
             executor,
             clock,
             [this](Pacer::Finished finished) { Pass(std::move(finished)); }) {}

Worker::~Worker() = default;

void Worker::Pass(Pacer::Finished finished) {
  finished_ = std::move(finished);
  result_ = {absl::OkStatus(), PassResult::Next::kGoOn};
  auto work = [this](state::WorkerQueue::GroupResult claims) {
    if (claims.ok() && !claims->empty()) return Work(*std::move(claims));
    std::exchange(finished_, nullptr)({claims.status(), PassResult::Next::kRest});
  };
  queue_.ClaimGroup({options_.name, options_.pool}, OnExecutor(executor_, work));
}

void Worker::Work(std::vector<state::ClaimedCompaction> claims) {
  if (claims.size() > 1 && !FitsInGroup(claims.back())) {
    large_.push_back(std::move(claims.back()));
    claims.pop_back();
  }
  for (state::ClaimedCompaction& claimed : claims)
    attempts_.push_back(std::make_unique<Attempt>(*this, std::move(claimed), claims.size() == 1));
  MergeAndInstall();
  unreported_ = attempts_.size();
  for (const auto& attempt : attempts_)
    attempt->Report([this](PassResult result) { Reported(std::move(result)); });
}

void Worker::MergeAndInstall() {
  const size_t threads = options_.threads > 0 ? options_.threads : AvailableCores();
  fs::SyncGroup syncs;
  for (const auto step : {&Attempt::Merge, &Attempt::Install}) {
    const auto run = [&](size_t i) {
      std::invoke(step, *attempts_[i], syncs.IfWorthIt(attempts_.size()));
      for (size_t other = 0; other < attempts_.size(); ++other) {
        if (other != i) attempts_[other]->KeepClaim();
      }
      return absl::OkStatus();
    };
    ParallelFor({std::min(threads, compact::kMaxCompactionThreads)}, attempts_.size(), run)
        .IgnoreError();
    const absl::Status synced = syncs.Sync();
    for (const auto& attempt : attempts_) attempt->NoteSync(synced);
  }
}

void Worker::Reported(PassResult result) {
  result_.status.Update(result.status);
  if (result.next == PassResult::Next::kRest) result_.next = result.next;
  if (--unreported_ > 0) return;
  attempts_.clear();
  if (!large_.empty()) return Work(std::exchange(large_, {}));
  // The last touch of this pass: the next may begin inside.
  std::exchange(finished_, nullptr)(std::move(result_));
}

}  // namespace skep::duties
