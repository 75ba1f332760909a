#include "client/cli/files/offline_places.h"

#include <algorithm>

#include <fmt/format.h>

#include "client/table/place_check.h"
#include "storage/acid/names.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/unregistered_tables.h"

namespace skep::cli {
namespace {

absl::Status RefuseDirectory(const std::string& directory,
                             const std::string& where,
                             std::string_view advice = "choose another directory") {
  return MakeError(ErrorReason::kLocationNotAllowed,
                   fmt::format("{} is in {}; {}", Printable(directory), where, advice),
                   {{"path", directory}});
}

}  // namespace

absl::Status CheckIsServed(Run& run, const Place& place) {
  if (run.LacksLocalServer())
    return absl::UnavailableError("no server listens at " + run.endpoint());
  SKEP_ASSIGN_OR_RETURN(const auto status, run.Call(v1::GetStatusRequest()));
  for (const std::string& root : status.warehouse_roots()) {
    if (fs::Locate(run.io().fs, root).Holds(place)) return absl::OkStatus();
  }
  return absl::FailedPreconditionError(run.endpoint() + " has other roots");
}

absl::Status CheckOutput(Run& run,
                         const std::string& directory,
                         const std::vector<std::string>& made) {
  fs::FileSystem& file_system = run.io().fs;
  const Place place = fs::Locate(file_system, directory);
  const absl::Status served = CheckIsServed(run, place);
  const std::string root = served.ok() ? "" : client::FindMarkedRoot(file_system, place);
  if (!root.empty()) {
    return RefuseDirectory(
        directory,
        fmt::format("the warehouse {}, and only its server knows what is free there, but {}",
                    Printable(root),
                    MessageOf(served)),
        "start that server or name it with -e, or choose a directory outside");
  }
  // External tables may lie outside the warehouse.
  if (served.ok() || absl::IsFailedPrecondition(served)) {
    SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.session());
    SKEP_RETURN_IF_ERROR(client::CheckPlaces(*session, file_system, made));
  }
  // An external table's trash may lie outside the warehouse too.
  if (std::ranges::count(SplitText(place.spelling(), '/'), acid::kTrashDir) > 0)
    return RefuseDirectory(directory, "the trash, which expires");
  return table::UnregisteredTables(file_system).CheckMayHoldDeltas(directory);
}

}  // namespace skep::cli
