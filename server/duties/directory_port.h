#pragma once

// The calls that look at table directories, as the gRPC services use them.

#include <optional>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include "server/duties/checks/file_audit.h"
#include "server/duties/directory_roles.h"
#include "server/duties/explain.h"
#include "server/duties/register_scan.h"
#include "server/state/commands.h"

namespace skep::duties {

struct TableAudit {
  TableName table;
  std::string partition = {};                // empty: all
  std::vector<std::string> partitions = {};  // in its place; unknown ones are passed over
  AuditMode mode = AuditMode::kVerify;
  std::vector<std::string> suspects = {};  // files to read whole, relative to the table
  std::vector<std::string> planned = {};   // as in AcceptFilesRequest
  std::string user = {};                   // who accepts
};

// Thread-safe. `done` is called once, on any thread; it must return soon.
class DirectoryPort {
 public:
  template <class T>
  using Done = absl::AnyInvocable<void(absl::StatusOr<T>)>;

  virtual ~DirectoryPort() = default;
  virtual void ScanForRegister(RegisterScanRequest scan, Done<RegisterScanResult> done) = 0;
  // An empty partition: the table, or every partition of a partitioned one. By partition and name.
  virtual void ListDirectories(TableName table,
                               std::string partition,
                               Done<std::vector<DirectoryInfo>> done) = 0;
  virtual void AuditTable(TableAudit audit, Done<AuditReport> done) = 0;
  // No table: every one with something to clean.
  virtual void ExplainCleaner(std::optional<TableName> table,
                              Done<std::vector<CleanerEntry>> done) = 0;
  virtual void ExplainCompactions(TableName table,
                                  std::string partition,
                                  Done<std::vector<CompactionEntry>> done) = 0;
  virtual void PlanCompaction(state::EnqueueCompaction command,
                              Done<state::PlannedCompaction> done) = 0;
  virtual InitiatorRules rules() const = 0;
};

}  // namespace skep::duties
