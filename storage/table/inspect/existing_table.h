#pragma once

// What a table directory written by others holds: everything that a registration has to know. Reads
// names, tails of data files and, where these say nothing about updates, rows. Changes nothing.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"
#include "storage/model/names.h"
#include "storage/model/table.h"

namespace skep::table {

// The table's definition, where the caller has it (DDL).
struct GivenDefinition {
  TableSchema schema;
  FileFormat format = FileFormat::kOrc;
  Properties properties;
};

struct RegisterScanRequest {
  TableName name;
  std::string location;                       // absolute, normalised
  std::optional<GivenDefinition> definition;  // none: from the files, which must all be ORC
  std::string valid_write_ids;                // Hive's text; empty: everything on disk is committed
  std::string valid_txns;                     // Hive's text, "all", or empty
  bool place_only = false;                    // an inspection that ends before the scan
  IdSet known_aborted = {};                   // write ids of the last table at this location
};

struct ExistingTable {
  TableKind kind = TableKind::kFullAcid;
  FileFormat format = FileFormat::kOrc;
  TableSchema schema;
  Properties properties;
  WriteId highest_write_id;
  IdSet aborted_write_ids;
  std::vector<std::string> partitions;
  TxnId adopted_txn_bound;  // the highest `_vN`
  std::vector<int64_t> adopted_aborted_txns;
  std::optional<std::map<std::string, FileSizes>> files;  // by partition, unless they are too many
  std::vector<std::string> notes;                         // what was assumed, one sentence each
};

// A partition of a transactional table, or such a table without partitions.
struct ScannedPartition {
  const std::string& name;
  const acid::Listing& listing;
  const acid::Selection& selection;
  const FileSizes& files;  // that a reader opens; incomplete after a problem
  const WriteIdSnapshot& write_ids;
  const acid::Visibility& visibility;
};

// With one of these, a scan goes on after a problem wherever it can, and its result is good only
// for its kind, format, schema and notes. It also hears of a table that needs an upgrade, as
// kLegacyLayout. It is called on the scan's own thread.
class ScanObserver {
 public:
  virtual ~ScanObserver() = default;
  virtual void OnProblem(const absl::Status& problem) = 0;
  virtual void OnPartition(const ScannedPartition& partition) = 0;
};

// Errors:
//   kInvalidRequest      a list that does not fit the directory, a location that is no directory,
//                        or no list although a write on disk is known not to have committed
//   kMalformedDirectory  names or places that the layout does not have; partitions beside data
//   kNotSupported        no definition, and the files leave format, kind or columns in doubt
//   kTableNotTransactional  a definition of a managed table with `transactional`=`false`
//   kCorruptFile         a data file whose tail cannot be read
absl::StatusOr<ExistingTable> ScanExistingTable(fs::FileSystem& fs,
                                                const RegisterScanRequest& request,
                                                ScanObserver* observer = nullptr);

}  // namespace skep::table
