#include "server/daemon/store_options.h"

#include <cstdio>

#include <fmt/format.h>

#include "server/daemon/exit_codes.h"
#include "server/daemon/version.h"
#include "storage/base/text.h"
#include "storage/meta/local_backend.h"

namespace skep::daemon {

std::unique_ptr<meta::StoreBackend> BackendOf(const Settings& settings, Timestamp now) {
  meta::LogStoreOptions options;
  options.tables.path = settings.store.path;
  options.tables.synchronous = settings.store.synchronous == "extra"
                                   ? meta::SqliteOptions::Synchronous::kExtra
                                   : meta::SqliteOptions::Synchronous::kFull;
  options.tables.auto_migrate = settings.store.auto_migrate;
  options.tables.now = now;
  options.reserve_bytes = settings.store.reserve;
  options.tables.program = std::string("skepd ") + kVersion;
  const bool tables = settings.store.form == "tables";
  return meta::MakeLocalBackend(tables ? meta::StoreForm::kTables : meta::StoreForm::kLog, options);
}

int CheckStoreFiles(const Settings& settings, meta::CheckDepth depth) {
  const absl::StatusOr<std::vector<std::string>> findings =
      BackendOf(settings, SystemClock().Now())->Check(depth);
  if (!findings.ok()) {
    std::fputs(
        fmt::format("skepd: cannot check the store: {}\n", MessageOf(findings.status())).c_str(),
        stderr);
    return ExitCodeOfStore(findings.status());
  }
  for (const std::string& finding : *findings) {
    std::fputs((Printable(finding) + "\n").c_str(), stdout);
  }
  if (!findings->empty()) return kExitIo;
  std::fputs("skepd: no problems found in the store\n", stdout);
  return kExitOk;
}

}  // namespace skep::daemon
