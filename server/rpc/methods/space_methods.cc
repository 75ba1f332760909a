#include <algorithm>
#include <set>
#include <utility>

#include "server/duties/trash/trash_keeper.h"
#include "server/rpc/services.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"

namespace skep::rpc {
namespace {

using duties::TrashKeeper;

absl::StatusOr<TableName> ReadSizeScope(const Dependencies& d, const v1::GetSizesRequest& scope) {
  if (d.trash == nullptr) return MakeError(ErrorReason::kNotSupported, "this server has no trash");
  if (!scope.table().empty()) return MakeTableName(scope.database(), scope.table());
  if (scope.database().empty()) return TableName();
  SKEP_ASSIGN_OR_RETURN(std::string database, MakeDatabaseName(scope.database()));
  return TableName{std::move(database), ""};
}

template <class Response>
Response ResponseWithUses(const TrashKeeper::Report& report) {
  constexpr size_t kMostProblems = 20;
  Response response;
  for (const duties::SpaceUse& use : report.uses) {
    v1::SpaceUse& out = *response.add_uses();
    if (!use.owner.id.is_none()) wire::ToProto(use.owner.name, out.mutable_table());
    out.set_directory(wire::WireText(use.owner.directory));
    out.set_dropped(!use.owner.dropped_seq.is_none());
    if (!out.dropped() || use.owner.stage == state::StoredTable::Stage::kDroppedInPlace) {
      out.set_files(use.owner.recorded.files);
      out.set_bytes(use.owner.recorded.bytes);
    }
    out.set_trash_bytes(use.TrashBytes());
    out.set_cost(use.cost);
    out.set_obstacle(wire::WireText(use.owner.obstacle));
  }
  std::stable_sort(response.mutable_uses()->pointer_begin(),
                   response.mutable_uses()->pointer_end(),
                   [](const v1::SpaceUse* a, const v1::SpaceUse* b) {
                     return a->bytes() + a->trash_bytes() > b->bytes() + b->trash_bytes();
                   });
  std::set<std::string> problems;
  for (const absl::Status& problem : report.problems) {
    if (problems.size() < kMostProblems) problems.insert(wire::WireText(MessageOf(problem)));
  }
  response.mutable_problems()->Add(problems.begin(), problems.end());
  return response;
}

absl::Status GetSizes(const Dependencies& d,
                      const v1::GetSizesRequest& request,
                      Context& context,
                      v1::GetSizesResponse*) {
  SKEP_ASSIGN_OR_RETURN(const TableName scope, ReadSizeScope(d, request));
  auto answer = context.DeferResult(d.port, [](const TrashKeeper::Report& report) {
    auto response = ResponseWithUses<v1::GetSizesResponse>(report);
    if (report.limit) response.set_trash_limit_bytes(*report.limit);
    return response;
  });
  d.trash->executor().Post(
      [&d, scope, answer = std::move(answer)]() mutable { answer(d.trash->Measure(scope)); });
  return absl::OkStatus();
}

absl::Status TrimTrash(const Dependencies& d,
                       const v1::TrimTrashRequest& request,
                       Context& context,
                       v1::TrimTrashResponse*) {
  TrashKeeper::TrimRequest trim{.dry_run = request.validate_only()};
  SKEP_ASSIGN_OR_RETURN(trim.scope, ReadSizeScope(d, request.scope()));
  if (request.has_limit_bytes()) trim.limit = request.limit_bytes();
  if (trim.limit && request.has_scope())
    return wire::BadField("scope", "a limit is for the whole warehouse");
  if (const auto& owners = request.until().owners(); request.has_until())
    trim.until.emplace(owners.begin(), owners.end());
  auto answer = context.DeferResult(d.port, [](const TrashKeeper::Report& report) {
    auto response = ResponseWithUses<v1::TrimTrashResponse>(report);
    response.mutable_until()->mutable_owners()->insert(report.until.begin(), report.until.end());
    return response;
  });
  d.trash->executor().Post(
      [&d, trim, answer = std::move(answer)]() mutable { answer(d.trash->Trim(trim)); });
  return absl::OkStatus();
}

}  // namespace

void AddSpaceMethods(const Dependencies& d, loop::Service& service) {
  AddMethod(service, "GetSizes", GetSizes, d);
  AddMethod(service, "TrimTrash", TrimTrash, d);
}

}  // namespace skep::rpc
