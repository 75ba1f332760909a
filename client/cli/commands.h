#pragma once

// One function per command: prints its result and returns the exit code. An error it returns is
// printed by the caller, in the three-part form, and decides the exit code.

#include <absl/status/statusor.h>

#include "client/cli/context.h"
#include "client/cli/options.h"

namespace skep::cli {

absl::StatusOr<int> RunCommand(Run& run, const Status& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowTransactions& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowLocks& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowCompactions& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowTables& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowTable& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowDeltas& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowSnapshot& options);
absl::StatusOr<int> RunCommand(Run& run, const ExplainLock& options);
absl::StatusOr<int> RunCommand(Run& run, const ExplainCleaner& options);
absl::StatusOr<int> RunCommand(Run& run, const ExplainCompaction& options);
absl::StatusOr<int> RunCommand(Run& run, const AbortTransactions& options);
absl::StatusOr<int> RunCommand(Run& run, const ReleaseLock& options);
absl::StatusOr<int> RunCommand(Run& run, const Compact& options);
absl::StatusOr<int> RunCommand(Run& run, const CreateTable& options);
absl::StatusOr<int> RunCommand(Run& run, const RegisterTable& options);
absl::StatusOr<int> RunCommand(Run& run, const SetProperties& options);
absl::StatusOr<int> RunCommand(Run& run, const DropTable& options);
absl::StatusOr<int> RunCommand(Run& run, const RenameTable& options);
absl::StatusOr<int> RunCommand(Run& run, const AlterTable& options);
absl::StatusOr<int> RunCommand(Run& run, const AddPartitions& options);
absl::StatusOr<int> RunCommand(Run& run, const DropPartitions& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowPartitions& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowDatabases& options);
absl::StatusOr<int> RunCommand(Run& run, const CreateDatabase& options);
absl::StatusOr<int> RunCommand(Run& run, const DropDatabase& options);
absl::StatusOr<int> RunCommand(Run& run, const Export& options);
absl::StatusOr<int> RunCommand(Run& run, const Import& options);
absl::StatusOr<int> RunCommand(Run& run, const Assess& options);
absl::StatusOr<int> RunCommand(Run& run, const UpgradeCheck& options);
absl::StatusOr<int> RunCommand(Run& run, const ReadSplits& options);
absl::StatusOr<int> RunCommand(Run& run, const WatchEvents& options);
absl::StatusOr<int> RunCommand(Run& run, const Read& options);
absl::StatusOr<int> RunCommand(Run& run, const Backup& options);
absl::StatusOr<int> RunCommand(Run& run, const Reload& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowWorkers& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowSettings& options);
absl::StatusOr<int> RunCommand(Run& run, const HandOver& options);
absl::StatusOr<int> RunCommand(Run& run, const CreateToken& options);
absl::StatusOr<int> RunCommand(Run& run, const Doctor& options);
absl::StatusOr<int> RunCommand(Run& run, const AcceptFiles& options);
absl::StatusOr<int> RunCommand(Run& run, const Repair& options);
absl::StatusOr<int> RunCommand(Run& run, const AcceptWarehouse& options);
absl::StatusOr<int> RunCommand(Run& run, const Move& options);
absl::StatusOr<int> RunCommand(Run& run, const Erase& options);
absl::StatusOr<int> RunCommand(Run& run, const Replicate& options);
absl::StatusOr<int> RunCommand(Run& run, const Promote& options);
absl::StatusOr<int> RunCommand(Run& run, const Failback& options);
absl::StatusOr<int> RunCommand(Run& run, const DescribeObject& options);
absl::StatusOr<int> RunCommand(Run& run, const ExplainTransaction& options);
absl::StatusOr<int> RunCommand(Run& run, const ConvertConfig& options);
absl::StatusOr<int> RunCommand(Run& run, const PrintText& options);
absl::StatusOr<int> RunCommand(Run& run, const Sql& options);
absl::StatusOr<int> RunCommand(Run& run, const Ingest& options);
absl::StatusOr<int> RunCommand(Run& run, const Load& options);
absl::StatusOr<int> RunCommand(Run& run, const TruncateTable& options);
absl::StatusOr<int> RunCommand(Run& run, const Dump& options);
absl::StatusOr<int> RunCommand(Run& run, const Orc& options);
absl::StatusOr<int> RunCommand(Run& run, const CheckDirectory& options);
absl::StatusOr<int> RunCommand(Run& run, const CompactDirectory& options);
absl::StatusOr<int> RunCommand(Run& run, const CancelCompactions& options);
absl::StatusOr<int> RunCommand(Run& run, const TrashList& options);
absl::StatusOr<int> RunCommand(Run& run, const TrashRestore& options);
absl::StatusOr<int> RunCommand(Run& run, const TrashEmpty& options);
absl::StatusOr<int> RunCommand(Run& run, const TrashLimit& options);
absl::StatusOr<int> RunCommand(Run& run, const ShowSizes& options);
absl::StatusOr<int> RunCommand(Run& run, const IcebergSync& options);

}  // namespace skep::cli
