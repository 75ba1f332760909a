#pragma once

// ALTER TABLE changes no file, so it must not change what any file's values mean.

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/data_format.h"
#include "storage/model/column_matching.h"
#include "storage/table/scan.h"

namespace skep::table {

struct ChangedColumns {
  std::vector<Column> columns;
  std::vector<std::optional<size_t>> origins;  // each one's former position; unset if it is new
};

// The kOperationNotAllowed error of an ALTER TABLE.
absl::Status CannotAlter(const TableName& table, const std::string& why);

// Errors: CannotAlter, unless `type` holds all values of the column's own.
absl::Status CheckWidens(const TableName& table, const Column& column, const HiveType& type);

// Checks files of one format and with the same properties. `fs` and `changed` must outlive it.
class StoredColumnCheck {
 public:
  struct Table {
    TableName name;
    TableKind kind = TableKind::kFullAcid;
    FileFormat format = FileFormat::kOrc;
    std::vector<Column> columns;  // before the change
    Properties properties;
    bool trino_readers = false;
  };

  StoredColumnCheck(fs::FileSystem& fs, Table table, const ChangedColumns& changed);

  // Errors: CannotAlter, and those of opening a file.
  absl::Status CheckFiles(const Scan& files);
  // Names in these files whose values were given up on purpose.
  std::set<std::string> dropped() const;

 private:
  bool names_in_files() const;
  bool LastColumnTakesRest() const;
  absl::StatusOr<std::vector<Column>> ColumnsOf(const SourceFile& file) const;
  absl::Status RefuseFile(const std::string& path, const std::string& problem) const;
  absl::Status CheckFile(const SourceFile& file, const std::set<std::string>& dropped_before);

  fs::FileSystem& fs_;
  const Table table_;
  const ChangedColumns& changed_;
  ColumnMatching matching_;
  std::set<std::string> dropped_;
  std::unique_ptr<format::DataFormat> format_;
  std::vector<std::vector<Column>> seen_;
};

}  // namespace skep::table
