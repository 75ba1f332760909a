#include "storage/format/orc/acid/acid_events.h"

#include "storage/base/status_macros.h"
#include "storage/format/orc/write/int_column_writer.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

std::string Text(const AcidKey& key) {
  return "(" + std::to_string(key.original_write_id) + "," + std::to_string(key.bucket) + "," +
         std::to_string(key.row_id) + ")";
}

IntColumnWriter& SystemColumn(ColumnWriter* root, size_t index) {
  return static_cast<IntColumnWriter&>(*root->children()[index]);  // as the ACID schema has it
}

template <class T>
void AppendConstants(std::span<const AcidRun> runs, T AcidRun::*field, IntColumnWriter& column) {
  for (auto run = runs.begin(); run != runs.end();) {
    const T value = (*run).*field;
    int64_t count = 0;
    for (; run != runs.end() && (*run).*field == value; ++run) count += run->length;
    column.AppendArithmetic(value, 0, count);
  }
}

}  // namespace

std::vector<AcidRun> RunsOfEvents(const Batch& batch) {
  std::vector<AcidRun> runs;
  for (size_t i = 0; i < batch.row_id.size(); ++i) {
    const AcidRun next{.length = 1,
                       .operation = batch.operation[i],
                       .original_write_id = batch.original_write_id[i],
                       .bucket = batch.bucket[i],
                       .row_id = batch.row_id[i],
                       .row_id_step = 1,
                       .current_write_id = batch.current_write_id[i]};
    if (!runs.empty() && runs.back().Slice(runs.back().length, 1) == next) {
      ++runs.back().length;
    } else {
      runs.push_back(next);
    }
  }
  return runs;
}

absl::Status AcidEvents::CheckRun(const AcidRun& run, const std::string& path) {
  for (const AcidKey& key : {run.KeyAt(0), run.LastKey()}) {
    SKEP_RETURN_IF_ERROR(CheckStep(key, run.current_write_id, path));
    last_key_ = key;
    last_current_ = run.current_write_id;
  }
  return Count(run.operation, run.length, path);
}

absl::Status AcidEvents::CheckInserts(const AcidKey& first,
                                      const AcidKey& last,
                                      int64_t count,
                                      const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckStep(first, first.original_write_id, path));
  last_key_ = last;
  last_current_ = last.original_write_id;
  stats_.inserts += count;
  return absl::OkStatus();
}

absl::Status AcidEvents::CheckStep(const AcidKey& key,
                                   int64_t current,
                                   const std::string& path) const {
  if (!last_key_ || key > *last_key_ || (key == *last_key_ && current <= last_current_))
    return absl::OkStatus();
  return MakeError(ErrorReason::kInternal,
                   path + ": event " + Text(key) + " of write id " + std::to_string(current) +
                       " after " + Text(*last_key_) + " of write id " +
                       std::to_string(last_current_));
}

absl::Status AcidEvents::Count(int32_t operation, int64_t events, const std::string& path) {
  switch (operation) {
    case 0:
      stats_.inserts += events;
      return absl::OkStatus();
    case 1:
      stats_.updates += events;
      return absl::OkStatus();
    case 2:
      stats_.deletes += events;
      return absl::OkStatus();
    default:
      return MakeError(ErrorReason::kInternal, path + ": operation " + std::to_string(operation));
  }
}

void AcidEvents::Append(std::span<const AcidRun> runs, ColumnWriter* root) {
  AppendConstants(runs, &AcidRun::operation, SystemColumn(root, 0));
  AppendConstants(runs, &AcidRun::original_write_id, SystemColumn(root, 1));
  AppendConstants(runs, &AcidRun::bucket, SystemColumn(root, 2));
  AppendConstants(runs, &AcidRun::current_write_id, SystemColumn(root, 4));
  int64_t count = 0;
  for (const AcidRun& run : runs) {
    SystemColumn(root, 3).AppendArithmetic(run.row_id, run.row_id_step, run.length);
    count += run.length;
  }
  root->NotePresent(count);
}

}  // namespace skep::orc
