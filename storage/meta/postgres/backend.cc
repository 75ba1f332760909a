#include "storage/meta/postgres/backend.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix_file_system.h"
#include "storage/meta/check_store.h"
#include "storage/meta/local_restore.h"
#include "storage/meta/postgres/idle_store.h"
#include "storage/meta/postgres/member.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr char kReportPlace[] = "the row in PostgreSQL's table skep_restore_report";

class Restore final : public StagedRestore {
 public:
  Restore(const Options& options,
          std::unique_ptr<IdleStore> store,
          std::string name,
          StateCopy copy)
      : options_(options),
        store_(std::move(store)),
        name_(std::move(name)),
        backup_(std::move(copy)) {}

  const StoredState& backup() const override { return backup_.state; }

  absl::StatusOr<StoredState> LoadPrevious() override {
    SKEP_ASSIGN_OR_RETURN(StateCopy previous, store_->Load());
    // What such a store says of a write may be contradicted by a batch that it has lost.
    if (!store_->head().value_or(Head()).halted.empty())
      return absl::FailedPreconditionError("it went back in time or was moved");
    SKEP_RETURN_IF_ERROR(CheckContinues(previous, backup_));
    return std::move(previous.state);
  }

  absl::StatusOr<std::string> Install(const Effects& effects, std::string report) override {
    SKEP_RETURN_IF_ERROR(KeepPrevious(report));
    report += fmt::format(
        "Restored {}. Automatic compaction and cleaning stay off until you have checked the "
        "tables, removed {} and reloaded skepd.\n",
        Printable(name_),
        kReportPlace);
    ApplyEffects(backup_.state, effects);
    SKEP_RETURN_IF_ERROR(store_->Replace(backup_, report).status());
    return report;
  }

 private:
  absl::Status KeepPrevious(std::string& report) {
    const absl::StatusOr<StateCopy> previous = store_->Load();
    if (absl::IsNotFound(previous.status())) return absl::OkStatus();
    if (ReasonOf(previous.status()) == ErrorReason::kCorruptStore) {
      return MakeError(ErrorReason::kCorruptStore,
                       "the store in PostgreSQL is damaged, so no copy of it can be kept; save its "
                       "tables (skep_*) with pg_dump, drop them, and restore again");
    }
    SKEP_RETURN_IF_ERROR(previous.status());
    const SqliteOptions& local = options_.local.tables;
    SKEP_ASSIGN_OR_RETURN(
        const Backup kept,
        BackUpState(local, *previous, {.directory = local.path + "-replaced", .now = local.now}));
    report += "The previous store is in " + Printable(kept.path) + ".\n";
    return absl::OkStatus();
  }

  const Options options_;
  const std::unique_ptr<IdleStore> store_;
  const std::string name_;
  StateCopy backup_;
};

absl::StatusOr<StateCopy> ReadBackup(const LogStoreOptions& local, const std::string& backup) {
  const std::string work = local.tables.path + "-restore.new";
  absl::StatusOr<LoadedStore> loaded = LoadBackup(local, backup, work);
  if (loaded.ok()) loaded->store.reset();
  fs::PosixFileSystem().RemoveTree(work).IgnoreError();  // the next restore removes what is left
  SKEP_RETURN_IF_ERROR(loaded.status());
  return std::move(loaded->copy);
}

class Backend final : public StoreBackend {
 public:
  explicit Backend(Options options) : member_(std::make_unique<Member>(std::move(options))) {}

  absl::Status CheckNoRestorePending() const override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<MetaStore>> Open() const override { return member_->Poll(); }
  std::optional<FailoverStatus> Failover() const override { return member_->status(); }

  absl::StatusOr<std::vector<std::string>> Check(CheckDepth) const override {
    Connection connection(options().url, kBackgroundTimeout);
    Replica replica;
    SKEP_ASSIGN_OR_RETURN(const Head head, replica.CatchUp(connection));
    SKEP_ASSIGN_OR_RETURN(const StateCopy copy, replica.Copy());
    std::vector<std::string> findings = CheckInvariants(copy.state);
    if (!head.halted.empty()) findings.push_back(head.halted);
    return findings;
  }

  absl::StatusOr<Backup> BackUp(const BackupRequest& request) const override {
    SKEP_ASSIGN_OR_RETURN(const StateCopy copy, member_->replica().Copy());
    BackupRequest of_copy = request;
    of_copy.seq = copy.state.counters.seq;  // the replica has all that was acknowledged
    return BackUpState(options().local.tables, copy, of_copy);
  }
  std::string DefaultBackupDirectory() const override {
    return DefaultBackupDirectoryOf(options().local.tables.path);
  }
  Timestamp LastBackupTime(const std::string& directory) const override {
    return meta::LastBackupTime(options().local.tables.path, directory);
  }

  absl::StatusOr<std::unique_ptr<StagedRestore>> StageRestore(
      const std::string& backup) const override {
    SKEP_RETURN_IF_ERROR(CheckDataDirectoryOwner(options().local.tables.path));
    SKEP_ASSIGN_OR_RETURN(std::unique_ptr<IdleStore> store, IdleStore::Open(options()));
    SKEP_ASSIGN_OR_RETURN(StateCopy copy,
                          backup.empty() ? store->Load() : ReadBackup(options().local, backup));
    return std::make_unique<Restore>(
        options(), std::move(store), backup.empty() ? "the store" : backup, std::move(copy));
  }
  std::string UnreviewedRestore() const override {
    return member_->IsRestoreUnreviewed() ? kReportPlace : "";
  }

 private:
  const Options& options() const { return member_->options(); }

  const std::unique_ptr<Member> member_;
};

}  // namespace

std::unique_ptr<StoreBackend> MakeBackend(Options options) {
  return std::make_unique<Backend>(std::move(options));
}

}  // namespace skep::meta::postgres
