#include "server/rpc/update_methods.h"

#include <string>
#include <utility>

#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "server/rpc/commands/table_commands.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status UpdateTable(const v1::UpdateTableRequest& request,
                         Context& context,
                         v1::UpdateTableResponse* response) {
  constexpr int64_t kMaxRequestBytes = 512 << 10;
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.name(), "name"));
  SKEP_RETURN_IF_ERROR(wire::CheckCount(
      "bytes of the request", static_cast<int64_t>(request.ByteSizeLong()), 0, kMaxRequestBytes));
  TableUpdate update;
  if (request.has_statistics()) {
    SKEP_ASSIGN_OR_RETURN(update.statistics, wire::FromProto(request.statistics(), "statistics"));
  }
  if (request.rewrite() != v1::UpdateTableRequest::REWRITE_UNSPECIFIED)
    update.rewrite = request.rewrite() == v1::UpdateTableRequest::REWRITE_ENABLE;
  for (const std::string& dropped : request.drop_constraints())
    update.drop_constraints.push_back(AsciiLower(dropped));
  for (int i = 0; i < request.add_constraints_size(); ++i) {
    SKEP_ASSIGN_OR_RETURN(
        update.add_constraints.emplace_back(),
        wire::FromProto(request.add_constraints(i), wire::FieldOf("add_constraints", i)));
  }
  SKEP_RETURN_IF_ERROR(context.state.UpdateTable(name, update, context.unit));
  SKEP_ASSIGN_OR_RETURN(const state::TableInfo info, context.state.GetTable(name));
  wire::ToProto(info, response->mutable_table());
  return absl::OkStatus();
}

absl::Status SetPartitions(const v1::SetPartitionsRequest& request,
                           Context& context,
                           v1::SetPartitionsResponse* /*response*/) {
  constexpr int kMaxPartitions = 10'000;
  state::SetPartitionStorage command;
  SKEP_ASSIGN_OR_RETURN(command.table, wire::FromProto(request.table(), "table"));
  SKEP_RETURN_IF_ERROR(
      wire::CheckCount("partitions", request.partitions_size(), 1, kMaxPartitions));
  for (int i = 0; i < request.partitions_size(); ++i) {
    const std::string field = wire::FieldOf("partitions", i);
    SKEP_ASSIGN_OR_RETURN(command.partitions.emplace_back(),
                          wire::FromProto(request.partitions(i), field));
    std::string& location = command.partitions.back().storage.location;
    if (location.empty()) continue;
    absl::StatusOr<std::string> normal = fs::NormalizeLocation(location);
    if (!normal.ok()) return wire::BadField(field + ".location", MessageOf(normal.status()));
    location = *std::move(normal);
  }
  return context.state.SetPartitions(std::move(command), context.unit);
}

}  // namespace

void AddUpdateMethods(loop::Service* service) {
  const std::string prefix = "/" + service->name + "/";
  service->methods.push_back(MakeMethod<v1::UpdateTableRequest, v1::UpdateTableResponse>(
      prefix + "UpdateTable", {.makes = true}, UpdateTable));
  service->methods.push_back(MakeMethod<v1::SetPartitionsRequest, v1::SetPartitionsResponse>(
      prefix + "SetPartitions", {.makes = true}, SetPartitions));
}

}  // namespace skep::rpc
