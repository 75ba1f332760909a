#include "storage/table/filter_probe.h"

#include <algorithm>
#include <string>

#include <arrow/array.h>

#include "storage/base/status_macros.h"
#include "storage/format/predicate.h"
#include "storage/table/source_errors.h"

namespace skep::table {

std::unique_ptr<FilterProbe> FilterProbe::Make(fs::FileSystem& fs,
                                               const SourceFile& file,
                                               const orc::TimeDefaults& time_defaults,
                                               orc::ReadOptions read,
                                               const std::vector<PartitionValue>& partition) {
  std::vector<std::string> tested = read.predicate->columns();
  for (const PartitionValue& value : partition) std::erase(tested, value.column.name);
  const auto in_file = [&](const auto& name) {
    return std::ranges::count(*read.columns, name) > 0;
  };
  if (tested.empty() || tested.size() == read.columns->size() ||
      !std::ranges::all_of(tested, in_file)) {
    return nullptr;
  }
  read.columns = std::move(tested);
  std::unique_ptr<FilterProbe> probe(new FilterProbe(fs, partition));
  probe->file_ = file;
  probe->open_ = {.time_defaults = time_defaults, .tail = file.tail};
  probe->read_ = std::move(read);
  return probe;
}

absl::StatusOr<std::vector<RowRun>> FilterProbe::Next(const orc::Batch& keys) {
  if (source_ == nullptr) {
    SKEP_ASSIGN_OR_RETURN(source_, OpenSource(fs_, file_, open_, read_));
  }
  std::vector<RowRun> passing;
  // Wide rows come in several batches.
  for (int64_t done = 0; done < keys.length;) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, source_->Next());
    if (batch == nullptr || batch->first_row != keys.first_row + done)
      return CorruptError(file_.path, "was replaced while it was being read");
    SKEP_ASSIGN_OR_RETURN(const auto rows, WithPartitionValues(batch->rows, partition_));
    SKEP_ASSIGN_OR_RETURN(const auto passes, read_.predicate->Evaluate(*rows));
    for (const RowRun& run : TrueRows(*passes)) AppendRun(done + run.first, run.length, &passing);
    done += batch->length;
  }
  return passing;
}

}  // namespace skep::table
