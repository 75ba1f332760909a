#pragma once

// How the columns of one file give the columns of its table (RW-11).

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/cast.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/hive_type.h"
#include "storage/model/table.h"

namespace arrow {
class RecordBatch;
class Schema;
}  // namespace arrow

namespace skep::table {

// How a file names its columns, from worst to best. Hive 2 numbers them from _col0, and in an update
// from _col1.
enum class ColumnNaming { kFromCol1, kFromCol0, kByName };
ColumnNaming ColumnNamingOf(const std::vector<Column>& columns);

// Immutable.
class ColumnMapping {
 public:
  // `wanted` are columns of the table, in the order of the result. A column that came after the
  // file reads as null, and one that was widened is converted. Errors: kNotSupported naming file
  // and column where the match is in doubt or the type cannot be converted.
  static absl::StatusOr<ColumnMapping> Make(const std::vector<Column>& file_columns,
                                            const std::vector<Column>& table_columns,
                                            const std::vector<Column>& wanted,
                                            const std::string& path,
                                            ColumnMatching matching = ColumnMatching::kUnambiguous,
                                            format::CastRule rule = format::CastRule::kWidening);

  // The wanted columns have the table's names and types in the file, so its statistics apply.
  bool by_name() const { return by_name_; }
  // A wanted column was renamed or has changed its type.
  bool evolved() const { return evolved_; }
  // The file's column that a wanted one is read from; empty if there is none.
  std::string SourceOf(size_t wanted) const { return source_[wanted] ? source_[wanted]->name : ""; }
  // What to ask the file for: names in the file's own terms.
  const std::vector<std::string>& file_names() const { return file_names_; }

  // The wanted columns from a batch of `file_names`, as a batch of `length` rows. Errors:
  // kValueOutOfRange for a value that does not fit its column's new type.
  absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> Apply(
      const std::shared_ptr<arrow::RecordBatch>& batch, int64_t length) const;

 private:
  struct Source {
    std::string name;  // in the file
    format::Cast cast;
  };

  bool by_name_ = true;
  bool evolved_ = false;
  std::vector<std::string> file_names_;
  std::vector<std::optional<Source>> source_;  // per wanted column
  std::shared_ptr<arrow::Schema> schema_;
  std::string path_;
};

}  // namespace skep::table
