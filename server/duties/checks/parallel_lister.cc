#include "server/duties/checks/parallel_lister.h"

#include <utility>

#include "storage/fs/storage_fault.h"
#include "storage/model/table.h"

namespace skep::duties {

struct ParallelLister::Request {
  std::string location;
  std::vector<std::string> waiting;
  std::shared_ptr<const std::atomic<bool>> stop;
  Visit visit;
  Done done;
  int tasks = 1;  // posted or running
  absl::Status status = absl::OkStatus();
  absl::Status refusal = absl::OkStatus();
};

void ParallelLister::List(std::string location,
                          std::vector<std::string> partitions,
                          std::shared_ptr<const std::atomic<bool>> stop,
                          Visit visit,
                          Done done) {
  auto request = std::make_shared<Request>(Request{std::move(location),
                                                   std::move(partitions),
                                                   std::move(stop),
                                                   std::move(visit),
                                                   std::move(done)});
  executor_.Post([this, request = std::move(request)] { ListNext(request); });
}

// A task lists one directory and posts its successor, so that requests take turns.
void ParallelLister::ListNext(const std::shared_ptr<Request>& request) {
  const auto post = [&] { executor_.Post([this, request] { ListNext(request); }); };
  std::string partition;
  {
    absl::ReleasableMutexLock lock(&mutex_);
    if (*request->stop) request->status = absl::CancelledError();
    if (request->waiting.empty() || !request->status.ok()) {
      if (--request->tasks > 0) {
        --shared_listings_;
        return;
      }
      lock.Release();
      return request->done(request->status.ok() ? request->refusal : request->status);
    }
    partition = std::move(request->waiting.back());
    request->waiting.pop_back();
    if (!request->waiting.empty() && request->tasks < kListingsPerRequest &&
        shared_listings_ < kSharedListings) {
      ++shared_listings_;
      ++request->tasks;
      post();
    }
  }
  const auto entries = fs_.List(PartitionDirectory(request->location, partition));
  const absl::MutexLock lock(&mutex_);
  if (entries.ok()) {
    request->visit(partition, *entries);
  } else if (fs::IsRefusedRead(entries.status())) {
    request->refusal.Update(entries.status());
  } else if (partition.empty() || !absl::IsNotFound(entries.status())) {
    request->status.Update(entries.status());
  }
  post();
}

}  // namespace skep::duties
