#pragma once

#include <set>
#include <string>
#include <utility>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>

namespace skep::thrift {

// A mutex for each name. External tables and functions have no transactions, so this orders the
// calls that read one and then change it. Thread-safe.
class NameMutex {
 public:
  class Lock {
   public:
    Lock(NameMutex& names, std::string name) : names_(names), name_(std::move(name)) {
      const absl::MutexLock lock(&names_.mutex_);
      names_.mutex_.Await(absl::Condition(this, &Lock::IsFree));
      names_.held_.insert(name_);
    }
    ~Lock() {
      const absl::MutexLock lock(&names_.mutex_);
      names_.held_.erase(name_);
    }
    Lock(const Lock&) = delete;
    Lock& operator=(const Lock&) = delete;

   private:
    bool IsFree() const ABSL_SHARED_LOCKS_REQUIRED(names_.mutex_) {
      return !names_.held_.contains(name_);
    }

    NameMutex& names_;
    const std::string name_;
  };

 private:
  absl::Mutex mutex_;
  std::set<std::string> held_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::thrift
