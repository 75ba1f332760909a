#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/duties/duty.h"
#include "server/duties/duty_status.h"
#include "server/state/files/files.h"
#include "storage/table/record/file_verifier.h"

namespace skep::duties {

// Reads every recorded file whole, once per interval and at a limited rate. It records the
// checksums that are not known yet, and marks the files that differ from theirs as damaged.
//
// The store keeps when each file was last read, and the partition that has waited longest comes
// first, so a restart loses only the last few files. A damaged file is read again as soon as it
// changes. Missing and resized files are left to the sweeper.
//
// Confined to the tasks of its executor; Start and Stop are thread-safe.
class Scrubber final : public Duty {
 public:
  struct Options {
    std::chrono::milliseconds interval{std::chrono::hours(30 * 24)};
    int64_t bytes_per_second = 16 << 20;
    std::function<void(const ScrubProgress&)> on_progress = nullptr;
    int64_t max_bytes_per_second = 0;  // up to which it speeds up to finish within the interval
    bool reads_cold_files = false;
  };

  // All must outlive the scrubber.
  Scrubber(
      Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs);

 private:
  using Partition = std::pair<TableId, std::string>;
  using FileVersion = std::pair<Timestamp, Timestamp>;  // modified, changed

  void Pass() override;
  void ChooseRate(const std::vector<state::SweepTarget>& tables);
  void ListNextTable();
  void NextPartition();
  // Each call does a little and posts the next.
  void Continue();
  // These two return the cost of what they did, in bytes.
  int64_t OpenNextFile();
  int64_t ReadOn();
  void EndFile(const absl::StatusOr<uint32_t>& checksum);
  void StoreChecks();
  void Finish(absl::Status status);

  const Options options_;

  MonoTime paid_until_{};                   // the rate allows the next read then
  std::map<Partition, MonoTime> retry_at_;  // of partitions with a file that could not be read
  std::map<std::string, FileVersion> damaged_versions_;  // by path, as last read

  // Of the running pass.
  MonoTime began_{};
  state::ScrubCutoff cutoff_;
  ScrubProgress progress_;
  std::vector<TableId> tables_;           // yet to be listed
  std::vector<state::DuePartition> due_;  // the next one last
  TableRow table_;
  std::deque<FileRow> files_;  // of the current partition; the first is being read
  FileVersion version_;        // of that file
  std::optional<table::FileVerifier> verifier_;
  std::vector<state::FileCheck> checks_;  // not stored yet
  MonoTime stored_at_{};
};

}  // namespace skep::duties
