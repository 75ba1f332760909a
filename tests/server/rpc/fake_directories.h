#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/duties/directory_port.h"
#include "server/state/compaction/compactions.h"

namespace skep::rpc {

// Answers what the test put there.
class FakeDirectories final : public duties::DirectoryPort {
 public:
  absl::StatusOr<duties::RegisterScanResult> findings = absl::UnknownError("not set");
  absl::StatusOr<std::vector<duties::DirectoryInfo>> entries = absl::UnknownError("not set");
  absl::StatusOr<std::vector<duties::CleanerEntry>> cleaner = absl::UnknownError("not set");
  absl::StatusOr<std::vector<duties::CompactionEntry>> decisions = absl::UnknownError("not set");
  std::vector<duties::RegisterScanRequest> scans;

  void ScanForRegister(duties::RegisterScanRequest scan,
                       Done<duties::RegisterScanResult> done) override {
    scans.push_back(std::move(scan));
    done(findings);
  }
  void ListDirectories(TableName,
                       std::string,
                       Done<std::vector<duties::DirectoryInfo>> done) override {
    done(entries);
  }
  void AuditTable(duties::TableAudit, Done<duties::AuditReport> done) override {
    done(duties::AuditReport());
  }
  void ExplainCleaner(std::optional<TableName>,
                      Done<std::vector<duties::CleanerEntry>> done) override {
    done(cleaner);
  }
  void ExplainCompactions(TableName,
                          std::string,
                          Done<std::vector<duties::CompactionEntry>> done) override {
    done(decisions);
  }
  void PlanCompaction(state::EnqueueCompaction, Done<state::PlannedCompaction> done) override {
    done(absl::UnknownError("not set"));
  }
  duties::InitiatorRules rules() const override { return {}; }
};

}  // namespace skep::rpc
