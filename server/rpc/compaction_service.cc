#include <utility>

#include "proto/wire/base_wire.h"
#include "proto/wire/compaction_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/page_token.h"
#include "server/duties/needs.h"
#include "server/rpc/commands/compaction_commands.h"
#include "server/rpc/services.h"
#include "server/rpc/unary.h"
#include "server/state/files/files.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/compaction_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status Enqueue(const v1::EnqueueCompactionRequest& request,
                     Context& context,
                     v1::EnqueueCompactionResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const state::EnqueueCompaction command, wire::FromProto(request));
  SKEP_ASSIGN_OR_RETURN(const state::EnqueuedCompaction enqueued,
                        context.state.compactions().Enqueue(command, context.now, context.unit));
  wire::ToProto(enqueued, response);
  return absl::OkStatus();
}

absl::Status CompactionLookup(const v1::GetCompactionRequest& request,
                              Context& context,
                              v1::GetCompactionResponse* response) {
  SKEP_RETURN_IF_ERROR(wire::CheckId("compaction_id", request.compaction_id()));
  state::ListCompactions query;
  query.id = CompactionId(request.compaction_id());
  const std::vector<CompactionRow> found = context.state.compactions().List(query);
  if (found.empty()) {
    const std::string id = std::to_string(request.compaction_id());
    return MakeError(ErrorReason::kNoSuchCompaction,
                     "there is no compaction " + id + ", or its history is no longer kept",
                     {{"compactionId", id}});
  }
  wire::ToProto(found.front(), response->mutable_compaction());
  return absl::OkStatus();
}

absl::Status CompactionListing(const v1::ListCompactionsRequest& request,
                               Context& context,
                               v1::ListCompactionsResponse* response) {
  SKEP_ASSIGN_OR_RETURN(state::ListCompactions command, wire::FromProto(request));
  const int64_t page = command.limit++;  // one more shows whether there is a next page
  for (const CompactionRow& row : context.state.compactions().List(command)) {
    if (response->compactions_size() == page) {
      const int64_t last = response->compactions(response->compactions_size() - 1).compaction_id();
      response->set_next_page_token(
          wire::MakePageToken(wire::FilterOf(request), std::to_string(last)));
      break;
    }
    wire::ToProto(row, response->add_compactions());
  }
  return absl::OkStatus();
}

absl::Status Cancel(const v1::CancelCompactionRequest& request,
                    Context& context,
                    v1::CancelCompactionResponse* response) {
  SKEP_RETURN_IF_ERROR(wire::CheckId("compaction_id", request.compaction_id()));
  SKEP_ASSIGN_OR_RETURN(const CompactionRow row,
                        context.state.compactions().Cancel(
                            CompactionId(request.compaction_id()), context.now, context.unit));
  wire::ToProto(row, response->mutable_compaction());
  return absl::OkStatus();
}

v1::PlanCompactionResponse PlanResponse(const state::PlannedCompaction& plan) {
  v1::PlanCompactionResponse response;
  response.set_type(wire::ToProto(plan.type));
  response.set_nothing_to_do(plan.nothing_to_do);
  response.set_reason(wire::WireText(plan.reason));
  for (const std::string& name : plan.inputs) response.add_inputs(wire::WireText(name));
  for (const std::string& name : plan.outputs) response.add_outputs(name);
  wire::ToProto(plan.bytes, response.mutable_bytes());
  return response;
}

absl::Status PlanCompaction(const Dependencies& d,
                            const v1::PlanCompactionRequest& request,
                            Context& context,
                            v1::PlanCompactionResponse*) {
  SKEP_ASSIGN_OR_RETURN(state::EnqueueCompaction command, wire::FromProto(request.request()));
  d.directories.PlanCompaction(std::move(command), context.DeferResult(d.port, PlanResponse));
  return absl::OkStatus();
}

void AddNeed(const TableName& table,
             const std::string& partition,
             const duties::Need& need,
             v1::CompactionNeed* to) {
  wire::ToProto(table, to->mutable_table());
  to->set_partition(partition);
  to->set_cost(need.cost);
  to->set_delta_count(need.facts.delta_count);
  to->set_delta_bytes(need.facts.delta_bytes);
  to->set_base_bytes(need.facts.base_bytes);
  if (need.due) to->set_due(wire::ToProto(*need.due));
  to->set_rewrite_bytes(need.rewrite_bytes);
  to->set_blocked_by(wire::WireText(need.blocked_by));
  to->set_compaction_id(need.under_way.value());
}

absl::Status ListNeeds(const Dependencies& d,
                       const v1::ListCompactionNeedsRequest& request,
                       Context& context,
                       v1::ListCompactionNeedsResponse* response) {
  constexpr size_t kFilesPerPage = 10'000;  // so that other calls wait only for milliseconds
  const state::Catalog& catalog = context.state.catalog();
  const uint64_t filter = wire::FilterOf(request);
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.table(), "table"));
  SKEP_ASSIGN_OR_RETURN(const int64_t page, wire::PageSizeFromProto(request.page_size()));
  SKEP_ASSIGN_OR_RETURN(const auto after, wire::ReadPageToken(filter, request.page_token()));
  SKEP_ASSIGN_OR_RETURN(auto partitions, catalog.Partitions(name, after, page + 1));
  SKEP_ASSIGN_OR_RETURN(const state::TableView view, catalog.View(catalog.FindTable(name)->id));
  if (!IsTransactional(view.table.kind)) return absl::OkStatus();
  if (view.table.schema.partition_columns.empty()) partitions = {""};
  response->set_incomplete(!view.table.files_recorded);
  const duties::NeedEstimator estimator(context.state, view, d.directories.rules());
  wire::PageBytes bytes;
  size_t files = 0;
  for (int64_t i = 0; i < std::ssize(partitions); ++i) {
    if (i == page || files > kFilesPerPage) {
      response->set_next_page_token(wire::MakePageToken(filter, partitions[i - 1]));
      break;
    }
    files += context.state.files().FilesOf(view.table.id, partitions[i]).size();
    const duties::Need need = estimator.Of(partitions[i], context.now.wall);
    if (need.cost == 0) continue;
    AddNeed(name, partitions[i], need, response->add_needs());
    if (bytes.IsFullWith(*response->needs().rbegin())) files += kFilesPerPage;
  }
  return absl::OkStatus();
}

}  // namespace

loop::Service MakeCompactionService(const Dependencies& d) {
  loop::Service service{"skep.v1.CompactionService", {}};
  AddMethod(service, "EnqueueCompaction", Enqueue, {.makes = true});
  AddMethod(service, "GetCompaction", CompactionLookup);
  AddMethod(service, "ListCompactions", CompactionListing);
  AddMethod(service, "CancelCompaction", Cancel);
  AddMethod(service, "PlanCompaction", PlanCompaction, d);
  AddMethod(service, "ListCompactionNeeds", ListNeeds, d);
  return service;
}

}  // namespace skep::rpc
