#pragma once

// The files of a LOAD DATA without LOCAL. Hive moves them, so scripts rely on each being loaded
// once. The table therefore keeps a record of each until its rows are overwritten.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"
#include "storage/table/inspect/unregistered_tables.h"

namespace skep::sql {

inline constexpr char kMoveLoadedFilesSetting[] = "skep.load.move";
// In a record, this stands for partitions that were too many to name.
inline constexpr char kUnnamedPartitions[] = "*";

// Before a partition is renamed: has the records of its files name the new partition too.
absl::Status CarryLoadRecords(Context& context,
                              const client::TableInfo& table,
                              const std::string& from,
                              const std::string& to);

// Thread-compatible.
class LandedFiles {
 public:
  // Whether the rows that a partition had are gone, or are replaced by the statement.
  using IsReplaced = std::function<bool(std::string_view partition)>;

  // The arguments must outlive this.
  LandedFiles(Context& context, const client::TableInfo& table);

  // Before the file is read. Errors: kOperationNotAllowed if the table has its rows;
  // kLocationNotAllowed if it is to be moved out of a transactional table.
  absl::Status Add(const std::string& path, const IsReplaced& is_replaced);
  // After the files are written to `partitions`. Has the commit record them. If they are to be
  // moved, removes them after the commit, which outside a block is now.
  absl::Status Finish(WriteId write_id, const std::vector<std::string>& partitions);

  struct File {
    std::string path;
    fs::FileInfo info;
    uint32_t checksum = 0;  // of its last bytes
    std::string key = {};   // of its record
  };

 private:
  absl::Status CheckMayMove(const std::string& path);
  // `record` is that of an earlier file with the same path.
  absl::Status CheckIsNew(const File& file, std::string_view record, const IsReplaced& is_replaced);

  Context& context_;
  const client::TableInfo& table_;
  const bool moves_;
  const IdSet undone_;
  std::map<std::string, File> files_;  // by resolved path
  std::set<std::string> checked_directories_;
  table::UnregisteredTables others_{context_.environment.fs};
  Attachments outdated_;  // removals of earlier records
};

}  // namespace skep::sql
