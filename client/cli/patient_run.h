#pragma once

#include <chrono>

#include "client/cli/context.h"

namespace skep::cli {

// A second connection with a longer deadline, for calls in which the server looks at many files.
// `run` must outlive it.
class PatientRun {
 public:
  explicit PatientRun(Run& run)
      : invocation_{run.global(), {}, run.words()}, run_(run.io(), invocation_) {
    invocation_.global.timeout = run.global().timeout.value_or(std::chrono::minutes(30));
  }

  Run* operator->() { return &run_; }

 private:
  Invocation invocation_;
  Run run_;
};

}  // namespace skep::cli
