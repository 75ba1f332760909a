#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "server/duties/command_port.h"
#include "server/duties/directory_port.h"
#include "server/duties/directory_roles.h"
#include "server/duties/explain.h"
#include "server/duties/initiator_rules.h"
#include "server/duties/register_scan.h"
#include "storage/base/clock.h"
#include "storage/base/executor.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Calls that look at table directories. Each asks the loop for facts where it needs any, then works
// on the executor (a pool of two threads): nothing here runs on the loop's thread.
//
// Thread-safe. `done` is called once, on a thread of the executor; calls that are under way when
// the executor stops are never answered.
class DirectoryDesk final : public DirectoryPort {
 public:
  // All must outlive the desk, and the desk the executor's tasks.
  DirectoryDesk(InitiatorRules rules,
                DutiesAtWork at_work,
                CommandPort& port,
                Executor& executor,
                Clock& clock,
                fs::FileSystem& fs);

  // Replaces what the constructor was given.
  void Configure(InitiatorRules rules, DutiesAtWork at_work);

  // The caller holds name and location reserved. Errors: those of ScanForRegister.
  void ScanForRegister(RegisterScanRequest request, Done<RegisterScanResult> done) override;
  // `partition` empty: all of a partitioned table. Errors: kNoSuchTable, those of
  // ListTableDirectories.
  void ListDirectories(TableName table,
                       std::string partition,
                       Done<std::vector<DirectoryInfo>> done) override;
  // Errors: those of ReadTableFacts and AuditFiles. An external table has no problems.
  void AuditTable(TableAudit audit, Done<AuditReport> done) override;
  void ExplainCleaner(std::optional<TableName> table,
                      Done<std::vector<CleanerEntry>> done) override;
  // `partition` empty: each of a partitioned table. Errors: kNoSuchTable, those of
  // ExplainCompaction.
  void ExplainCompactions(TableName table,
                          std::string partition,
                          Done<std::vector<CompactionEntry>> done) override;
  // Dry run. Errors: those of State::Enqueue and compact::PlanCompaction.
  void PlanCompaction(state::EnqueueCompaction command,
                      Done<state::PlannedCompaction> done) override;
  InitiatorRules rules() const override;

 private:
  DutiesAtWork at_work() const;

  mutable absl::Mutex mutex_;
  InitiatorRules rules_ ABSL_GUARDED_BY(mutex_);
  DutiesAtWork at_work_ ABSL_GUARDED_BY(mutex_);
  CommandPort& port_;
  Executor& executor_;
  Clock& clock_;
  fs::FileSystem& fs_;
};

}  // namespace skep::duties
