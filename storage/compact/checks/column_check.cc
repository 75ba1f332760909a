#include "storage/compact/checks/column_check.h"

#include <algorithm>
#include <string>

#include <arrow/array.h>
#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/column_mapping.h"

namespace skep::compact {
namespace {

// Reads the column, because some of Hive's statistics count no values where there are some.
absl::StatusOr<bool> ColumnHasValues(fs::FileSystem& fs,
                                     const table::SourceFile& file,
                                     const std::string& name,
                                     const Action& poll) {
  SKEP_ASSIGN_OR_RETURN(
      const auto reader,
      table::OpenSource(fs, file, {.tail = file.tail}, {.columns = std::vector{name}}));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, reader->Next());
    if (batch == nullptr) return false;
    if (batch->rows->column(0)->null_count() < batch->length) return true;
    SKEP_RETURN_IF_ERROR(poll());
  }
}

}  // namespace

absl::Status CheckNoValuesDropped(fs::FileSystem& fs,
                                  const table::SourceFile& file,
                                  const std::vector<Column>& columns,
                                  ColumnMatching matching,
                                  const std::set<std::string>& dropped,
                                  const Action& poll) {
  const std::vector<Column> stored = table::ColumnsOfTail(*file.tail);
  if (stored == columns) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const table::ColumnMapping mapping,
                        table::ColumnMapping::Make(stored, columns, columns, file.path, matching));
  for (const Column& column : stored) {
    if (dropped.contains(column.name)) continue;
    // Of two columns with one name, only the first can be read.
    if (std::ranges::count(stored, column.name, &Column::name) == 1) {
      if (std::ranges::count(mapping.file_names(), column.name) > 0) continue;
      SKEP_ASSIGN_OR_RETURN(const bool has_values, ColumnHasValues(fs, file, column.name, poll));
      if (!has_values) continue;
    }
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("{} has values in column `{}`, which the table does not have, and "
                                 "compaction would drop them; give the table a schema that lists "
                                 "the column, or overwrite its rows to drop the values on purpose",
                                 Printable(file.path),
                                 Printable(column.name)),
                     {{"path", file.path}, {"column", column.name}, {"what", "dropped column"}});
  }
  return absl::OkStatus();
}

}  // namespace skep::compact
