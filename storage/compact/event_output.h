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
#include "storage/format/orc/write/writer.h"
#include "storage/table/row_filter.h"

namespace arrow {
class RecordBatch;
}  // namespace arrow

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
  void TakeEvents(const EventRun& run, const std::vector<table::RowRun>& kept);
  absl::Status AddStored(const EventRun& run, const std::vector<table::RowRun>& kept);
  absl::Status Flush();
  absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> JoinRows();

  const std::unique_ptr<orc::EventWriter> writer_;
  const EventKind kind_;
  std::optional<orc::AcidKey> next_key_;
  orc::Batch buffer_;                                            // events not written yet
  std::vector<std::shared_ptr<arrow::RecordBatch>> row_pieces_;  // their rows
  int finished_batches_ = 0;  // among the pieces' batches: those that no source holds any more
};

}  // namespace skep::compact
