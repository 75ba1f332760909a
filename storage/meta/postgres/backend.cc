#include "storage/meta/postgres/backend.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/meta/check_store.h"
#include "storage/meta/local_restore.h"
#include "storage/meta/postgres/idle_store.h"
#include "storage/meta/postgres/member.h"
#include "storage/model/errors.h"

namespace skep::meta::postgres {
namespace {

constexpr char kReportPlace[] = "the row in PostgreSQL's table skep_restore_report";

class Restore final : public StagedRestore {
 public:
  Restore(Options options, std::unique_ptr<IdleStore> store)
      : options_(std::move(options)), store_(std::move(store)) {}

  absl::StatusOr<PreviousStore> LoadPrevious() override {
    SKEP_ASSIGN_OR_RETURN(StateCopy previous, store_->Load());
    const bool halted = !store_->head().value_or(Head()).halted.empty();
    return PreviousStore{std::move(previous), halted ? "it went back in time or was moved" : ""};
  }

  absl::StatusOr<std::string> Install(const StateCopy& copy, std::string report) override {
    SKEP_RETURN_IF_ERROR(KeepPrevious(report));
    report += fmt::format(
        "Restored the store. Automatic compaction and cleaning stay off until you have checked the "
        "tables, removed {} and reloaded skepd.\n",
        kReportPlace);
    SKEP_RETURN_IF_ERROR(store_->Replace(copy, report).status());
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
};

class Backend final : public StoreBackend {
 public:
  explicit Backend(Options options) : member_(std::make_unique<Member>(std::move(options))) {}

  absl::Status CheckNoRestorePending() const override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<MetaStore>> Open() const override { return member_->Poll(); }
  std::optional<FailoverStatus> Failover() const override { return member_->status(); }

  absl::StatusOr<std::vector<std::string>> Check(CheckDepth) const override {
    Connection connection(options().url, kBackgroundTimeout);
    CachedState cached_state;
    SKEP_ASSIGN_OR_RETURN(const Head head, cached_state.CatchUp(connection));
    SKEP_ASSIGN_OR_RETURN(const StateCopy copy, cached_state.Copy());
    std::vector<std::string> findings = CheckInvariants(copy.state);
    if (!head.halted.empty()) findings.push_back(head.halted);
    return findings;
  }

  absl::StatusOr<Backup> BackUp(const BackupRequest& request) const override {
    SKEP_ASSIGN_OR_RETURN(const StateCopy copy, member_->cached_state().Copy());
    BackupRequest of_copy = request;
    of_copy.seq = copy.state.counters.seq;  // the cache has all that was acknowledged
    return BackUpState(options().local.tables, copy, of_copy);
  }

  absl::StatusOr<std::unique_ptr<StagedRestore>> StageRestore() const override {
    SKEP_RETURN_IF_ERROR(CheckDataDirectoryOwner(options().local.tables.path));
    SKEP_ASSIGN_OR_RETURN(std::unique_ptr<IdleStore> store, IdleStore::Open(options()));
    return std::make_unique<Restore>(options(), std::move(store));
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
