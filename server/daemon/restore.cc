#include "server/daemon/restore.h"

#include <cstdio>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/daemon/exit_codes.h"
#include "server/daemon/store_options.h"
#include "server/duties/reconcile.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/meta/check_store.h"
#include "storage/model/errors.h"
#include "storage/remote/uri_file_system.h"

namespace skep::daemon {
namespace {

absl::StatusOr<duties::Declaration> ParseDeclaration(const std::vector<std::string>& entries) {
  duties::Declaration declaration;
  for (const std::string_view entry : entries) {
    if (entry == "all") {
      declaration.all = true;
      continue;
    }
    const size_t equals = entry.find('=');
    SKEP_ASSIGN_OR_RETURN(const TableName table, ParseTableName(entry.substr(0, equals)));
    if (equals == std::string_view::npos) {
      declaration.tables.insert(table);
      continue;
    }
    for (const std::string_view range : SplitText(entry.substr(equals + 1), ',')) {
      if (const auto txn = range.starts_with('v') ? ParseInt64(range.substr(1)) : std::nullopt) {
        declaration.rebalances.emplace(table, TxnId(*txn));
        continue;
      }
      const int64_t first = ParseInt64(range.substr(0, range.find('-'))).value_or(0);
      const int64_t last = ParseInt64(range.substr(range.find('-') + 1)).value_or(0);
      if (first < 1 || last < first || last == INT64_MAX) {
        return MakeError(ErrorReason::kInvalidRequest,
                         Printable(entry) + ": expected DB.TABLE=5,7-9, DB.TABLE or all");
      }
      declaration.ids[table].AddRange(first, last);
    }
  }
  return declaration;
}

absl::StatusOr<duties::ReconcileOptions> ReadDeclarations(const RestoreOptions& options) {
  duties::ReconcileOptions reconcile;
  SKEP_ASSIGN_OR_RETURN(reconcile.aborted, ParseDeclaration(options.aborted));
  SKEP_ASSIGN_OR_RETURN(reconcile.committed, ParseDeclaration(options.committed));
  bool both = reconcile.aborted.all && reconcile.committed.all;
  for (const TableName& table : reconcile.aborted.tables)
    both |= reconcile.committed.tables.contains(table);
  for (const auto& rebalance : reconcile.aborted.rebalances)
    both |= reconcile.committed.rebalances.contains(rebalance);
  if (!both) return reconcile;
  return MakeError(ErrorReason::kInvalidRequest,
                   "--aborted and --committed name the same writes; choose one");
}

absl::StatusOr<duties::Reconciliation> ReconcileBackup(meta::StagedRestore& restore,
                                                       duties::ReconcileOptions options) {
  const absl::StatusOr<StoredState> previous = restore.LoadPrevious();
  if (previous.ok()) {
    options.previous = &*previous;
  } else {
    fmt::print(stderr,
               "skepd: the previous store cannot say which writes committed: {}\n",
               MessageOf(previous.status()));
  }
  fs::UriFileSystem warehouse;
  SKEP_ASSIGN_OR_RETURN(duties::Reconciliation result,
                        duties::Reconcile(warehouse, restore.backup(), options));
  StoredState restored = restore.backup();
  ApplyEffects(restored, result.effects);
  SKEP_RETURN_IF_ERROR(meta::RequireSound(restored));
  return result;
}

// Returns the report.
absl::StatusOr<std::string> Restore(const Settings& settings, const RestoreOptions& options) {
  SKEP_ASSIGN_OR_RETURN(duties::ReconcileOptions reconcile, ReadDeclarations(options));
  reconcile.now = SystemClock().Now();
  SKEP_ASSIGN_OR_RETURN(const auto restore,
                        BackendOf(settings, reconcile.now)->StageRestore(options.backup));
  const auto result = ReconcileBackup(*restore, std::move(reconcile));
  SKEP_RETURN_IF_ERROR(
      Annotate(result.status(), options.backup.empty() ? "the store" : Printable(options.backup)));
  std::string report;
  for (const std::string& line : result->report) report += line + "\n";
  if (options.dry_run) return report;
  return restore->Install(result->effects, std::move(report));
}

}  // namespace

int RestoreStore(const Settings& settings, const RestoreOptions& options) {
  const absl::StatusOr<std::string> report = Restore(settings, options);
  if (!report.ok()) {
    fmt::print(stderr, "skepd: cannot restore: {}\n", MessageOf(report.status()));
    const bool usage = ReasonOf(report.status()) == ErrorReason::kInvalidRequest ||
                       absl::IsNotFound(report.status());
    return usage ? kExitUsage : ExitCodeOfStore(report.status());
  }
  fmt::print("{}{}", *report, options.dry_run ? "Dry run: nothing was changed.\n" : "");
  return kExitOk;
}

}  // namespace skep::daemon
