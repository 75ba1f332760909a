#pragma once

// Keeps the record of a table's files and its directories in step: records the files that no commit
// listed, and marks the partitions that differ as damaged.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include "server/duties/command_port.h"
#include "server/state/catalog/catalog.h"
#include "server/state/files/files.h"
#include "storage/base/executor.h"
#include "storage/table/record/recorded_files.h"

namespace skep::duties {

enum class AuditMode {
  kRecord,  // trusts the contents of recorded directories
  kVerify,
  kOpen,    // also opens the files as a reader does
  kAccept,  // makes the record match the directory
};

struct PartitionAudit {
  std::vector<table::FileProblem> problems;
  state::RecordUpdate update;
  acid::Listing listing;           // empty if the directory is missing
  bool output_may_appear = false;  // when accepting: a worker's temporary directory is left
  bool may_be_foreign = false;     // so the listing must go through SuspendIfAhead
};

// `view` and `record` must come from one command. Does not pin the table, so a problem may be the
// work of the cleaner.
absl::StatusOr<PartitionAudit> AuditPartition(fs::FileSystem& fs,
                                              const state::TableView& view,
                                              const FileRecord& record,
                                              AuditMode mode,
                                              const std::vector<std::string>& planned = {});

struct AuditRequest {
  TableId table;
  std::vector<std::string> partitions;
  AuditMode mode = AuditMode::kVerify;
  std::set<std::string> verify = {};      // also under kRecord
  std::vector<std::string> planned = {};  // as in AcceptFilesRequest
  std::function<bool()> stop = nullptr;
  std::string user = {};  // who accepts
};

struct AuditReport {
  struct Problem {
    table::FileProblem::Kind kind = table::FileProblem::Kind::kMissing;
    std::string partition;
    std::string path;
    std::string message;  // with the remedy
  };
  static constexpr size_t kMaxProblems = 1'000;

  std::vector<Problem> problems;  // the first kMaxProblems
  int64_t problem_count = 0;
  // Partitions that may have further unrecorded files: damaged, unreadable, or empty like a
  // filesystem that is not mounted.
  std::set<std::string> unseen;
  absl::Status unreadable;  // the first error of a partition that could not be examined
};

// Audits the partitions on `executor`, a few at a time, and updates the state. `done` runs there
// too. Errors: kNoSuchTable; kTableAheadOfStore, which suspends the table; CANCELLED once `stop`
// returns true; those of the port.
void AuditFiles(CommandPort& port,
                Executor& executor,
                fs::FileSystem& fs,
                AuditRequest request,
                absl::AnyInvocable<void(absl::StatusOr<AuditReport>)> done);

}  // namespace skep::duties
