#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/table/sources.h"

namespace skep::table {

// Returns kNotSupported with the message "<path> <problem>" and a request for the table's DDL.
absl::Status NeedsDdlError(const std::string& path, std::string_view problem);

struct FileSchema {
  std::string path;
  std::vector<Column> columns;
};

// Collects what a table's files say about its kind and columns, for every command that accepts a
// directory with an optional DDL. Thread-compatible.
class SchemaInference {
 public:
  // `fs` must outlive this object.
  SchemaInference(fs::FileSystem& fs, std::string table_dir);

  // Adds the files that a scan of the table or partition directory `dir` reads.
  void Add(const std::string& dir, const std::map<int32_t, BucketSources>& sources);
  bool has_data() const { return !schemas_.empty(); }

  // Returns the columns of a full-ACID table and the file they come from. Returns a NeedsDdlError
  // if the table could be insert-only, if no file has columns, or if the files differ by more than
  // columns appended over time.
  absl::StatusOr<FileSchema> Infer() const;

  // Returns kNotSupported if a file cannot be read with `columns` or has a column they lack.
  absl::Status CheckColumns(const std::vector<Column>& columns, const Properties& properties) const;

 private:
  struct Evidence {
    void Add(const std::map<int32_t, BucketSources>& sources);
    void Add(const SourceFile& file);

    bool has_acid_file = false;
    std::string loaded_file;  // a plain file in a base or delta
    std::optional<FileSchema> newest;
    bool newest_is_loaded = false;
    std::tuple<int64_t, bool, size_t> rank;  // of `newest`: write id, inserts, column count
    size_t acid_width = 0;                   // most columns in an ACID file
  };

  // Also looks at obsolete and aborted directories: after a truncate they are all there is.
  absl::StatusOr<Evidence> ExamineAllDirectories() const;

  fs::FileSystem& fs_;
  const std::string table_dir_;
  std::vector<std::string> dirs_;
  std::vector<FileSchema> schemas_;  // distinct schemas of the insert files
  Evidence live_;
};

// Returns kMalformedDirectory if `listing` of `dir`, part of a table declared insert-only, has a
// delete delta or a file of ACID events.
absl::Status CheckInsertOnly(fs::FileSystem& fs,
                             const std::string& dir,
                             const acid::Listing& listing);

}  // namespace skep::table
