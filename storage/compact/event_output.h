#pragma once

// Feeds a writer: takes the kept events of runs, in order. Small pieces are joined
// before they are written, without holding on to more than a few batches that their sources are
// done with.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/compact/event_merge.h"
#include "storage/format/data_format.h"
#include "storage/format/orc/write/writer.h"
#include "storage/table/row_filter.h"

namespace skep::compact {

// Thread-compatible.
class EventOutput {
 public:
  // With `renumber_from`, events get consecutive new row ids that start with that one.
  EventOutput(std::unique_ptr<orc::EventWriter> writer,
              EventKind kind,
              std::optional<orc::AcidKey> renumber_from = std::nullopt);
  ~EventOutput();

  // `kept`: ascending rows of the run's batch. Inserts get operation 0 and their own write id as
  // the current one (OUT-8); deletes keep theirs.
  absl::Status Add(const EventRun& run, const std::vector<table::RowRun>& kept);
  absl::StatusOr<orc::FileSummary> Close();

 private:
  void NoteRows(const format::BatchPtr& batch, const std::vector<table::RowRun>& kept);
  void TakeEvents(const EventRun& run, const std::vector<table::RowRun>& kept);
  absl::Status AddStored(const EventRun& run, const std::vector<table::RowRun>& kept);
  absl::Status Flush();

  const std::unique_ptr<orc::EventWriter> writer_;
  const EventKind kind_;
  std::optional<orc::AcidKey> next_key_;
  orc::Batch buffer_;            // events not written yet
  std::vector<format::BatchPtr> batches_;  // which hold their rows
  std::vector<table::RowRun> runs_;        // those rows, in order
  std::vector<size_t> sources_;            // the batch of each run
  int finished_batches_ = 0;     // among those batches: the ones that no reader holds any more
};

}  // namespace skep::compact
