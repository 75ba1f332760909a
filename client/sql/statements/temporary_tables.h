#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "client/sql/constraint_evaluator.h"
#include "client/table/private_tables.h"
#include "storage/fs/file_system.h"
#include "storage/table/rows/row_spool.h"

namespace skep::sql {

// The temporary tables of a connection. Their files are in a private directory below TMPDIR, which
// goes with this object. Thread-compatible.
class TemporaryTables {
 public:
  // `fs` must outlive this object.
  explicit TemporaryTables(fs::FileSystem& fs) : fs_(fs) {}

  // Gives it a location unless it is external. The name must be free.
  absl::Status Create(client::TableInfo table);
  absl::Status Drop(const TableName& name);
  const std::shared_ptr<client::PrivateTables>& tables() const { return tables_; }
  // The directories whose rows have been copied into the table.
  std::set<std::string>& SourcesOf(TableId table) { return sources_[table]; }

 private:
  fs::FileSystem& fs_;
  const std::shared_ptr<client::PrivateTables> tables_ =
      std::make_shared<client::PrivateTables>(OpenConstraintEvaluator);
  table::ScratchDirectory directory_;
  std::map<TableId, std::set<std::string>> sources_;
  int64_t created_ = 0;
};

}  // namespace skep::sql
