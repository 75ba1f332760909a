#pragma once

// ALTER TABLE changes no file, so it must not change what any file's values mean.

#include <memory>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/data_format.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/trino_mode.h"
#include "storage/table/catalog/column_rules.h"
#include "storage/table/column_mapping.h"
#include "storage/table/scan.h"

namespace skep::table {

// Its arguments must outlive it.
class StoredColumnCheck {
 public:
  // `table` is as it was before the change.
  StoredColumnCheck(fs::FileSystem& fs,
                    const TableRow& table,
                    const ChangedColumns& changed,
                    TrinoMode trino);

  // Checks the files of a partition. Errors: CannotAlter, and those of opening a file.
  absl::Status CheckFiles(const Scan& files, const PartitionStorage& storage);
  // kDroppedColumnsProperty for these files, if it changes.
  Properties PropertiesToSet() const;

 private:
  absl::Status UseStorage(const PartitionStorage& storage);
  bool names_in_files() const;
  absl::StatusOr<std::string> HarmToFields() const;
  absl::StatusOr<std::vector<Column>> ColumnsOf(const SourceFile& file) const;
  absl::Status RefuseFile(const std::string& path, const std::string& problem) const;
  absl::Status CheckFile(const SourceFile& file);

  fs::FileSystem& fs_;
  const TableRow& defined_;
  const ChangedColumns& changed_;
  const TrinoMode trino_;
  const std::set<std::string> dropped_before_;
  std::set<std::string> dropped_;
  // These are for the files of the latest partition.
  PartitionStorage storage_;
  TableRow table_;
  ColumnMatching matching_ = ColumnMatching::kName;
  std::unique_ptr<format::DataFormat> format_;
  std::vector<std::vector<Column>> seen_;
};

// A clause that says what the first rows of a text file would suffer if the table had these
// properties, or an empty string. Delimiters that only fill columns correct wrong ones.
absl::StatusOr<std::string> HarmOfDelimiters(fs::FileSystem& fs,
                                             const TableRow& table,
                                             const std::string& path,
                                             Properties properties);

}  // namespace skep::table
