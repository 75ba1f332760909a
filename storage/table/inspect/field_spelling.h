#pragma once

// Compares the spelling of struct fields in a table's files with that in its definition. Hive reads
// a field of an ORC or Avro file as null unless the two agree exactly.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive/column_matching.h"
#include "storage/model/table.h"
#include "storage/table/sources.h"

namespace skep::table {

// A column that a file and its table spell differently.
struct SpellingDifference {
  std::string path;
  Column in_table;
  HiveType in_file;
};

// Thread-compatible.
class FieldSpelling {
 public:
  // `fs` must outlive this object.
  FieldSpelling(fs::FileSystem& fs,
                std::vector<Column> columns,
                FileFormat format,
                const Properties& properties);

  // False if the table has no struct or Hive ignores the spelling. Then no file is opened.
  bool matters() const { return matters_; }

  // Examines a live file. Returns the columns that it should be rewritten with, or nothing if it is
  // right. A file that cannot be decoded or matched counts as right; scans report those.
  absl::StatusOr<std::vector<Column>> AddFile(const SourceFile& file);
  // Examines the selected data files of a transactional table or partition.
  absl::Status AddDirectory(const std::string& dir,
                            const acid::Selection& selection,
                            TableKind kind);
  // Takes only the capitals of a file that a compaction has replaced, if it can still be read.
  void AddReplacedFile(const std::string& path);

  // The number of live files that should be rewritten, and the first of them.
  int64_t misspelled_files() const { return misspelled_files_; }
  const std::optional<SpellingDifference>& first_misspelled() const { return first_misspelled_; }

  const std::vector<Column>& columns() const { return columns_; }
  // The table's columns, with lower-case field names replaced by the files' spelling.
  const std::vector<Column>& columns_with_capitals() const { return with_capitals_; }
  // The first file that had such capitals, or empty.
  const std::string& file_with_capitals() const { return file_with_capitals_; }

 private:
  // Returns no columns for a file that cannot be decoded.
  absl::StatusOr<std::vector<Column>> StoredColumns(const SourceFile& file) const;
  absl::StatusOr<std::vector<Column>> Examine(const SourceFile& file, bool live);

  fs::FileSystem& fs_;
  const std::vector<Column> columns_;
  const FileFormat format_;
  const ColumnMatching matching_;
  const bool matters_;
  int64_t misspelled_files_ = 0;
  std::optional<SpellingDifference> first_misspelled_;
  std::vector<Column> with_capitals_;
  std::string file_with_capitals_;
};

}  // namespace skep::table
