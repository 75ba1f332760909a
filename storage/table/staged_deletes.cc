#include "storage/table/staged_deletes.h"

#include <map>
#include <string_view>
#include <vector>

#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/table/plain_files.h"
#include "storage/table/source_errors.h"

namespace skep::table {

absl::Status ApplyStagedDeletes(fs::FileSystem& fs,
                                const std::string& path,
                                StatementWriter& writer) {
  const std::vector<Column> columns = {{"partition", {TypeKind::kString}},
                                       {"write_id", {TypeKind::kBigint}},
                                       {"bucket", {TypeKind::kInt}},
                                       {"row", {TypeKind::kBigint}}};
  const auto apply = [&](const format::BatchPtr& rows) -> absl::Status {
    const arrow::ArrayVector& arrays = rows->columns();
    for (const auto& array : arrays) {
      if (array->null_count() > 0) return CorruptError(path, "has an incomplete row id");
    }
    std::map<std::string_view, RowIds> by_partition;
    for (int64_t i = 0; i < rows->num_rows(); ++i) {
      RowIds& ids = by_partition[static_cast<const arrow::StringArray&>(*arrays[0]).GetView(i)];
      ids.write_id.push_back(static_cast<const arrow::Int64Array&>(*arrays[1]).Value(i));
      ids.bucket.push_back(static_cast<const arrow::Int32Array&>(*arrays[2]).Value(i));
      ids.row_id.push_back(static_cast<const arrow::Int64Array&>(*arrays[3]).Value(i));
    }
    for (const auto& [partition, ids] : by_partition)
      SKEP_RETURN_IF_ERROR(writer.Delete(std::string(partition), ids));
    return absl::OkStatus();
  };
  return ReadWholeFile(fs, path, FileFormat::kOrc, {}, columns, apply);
}

}  // namespace skep::table
