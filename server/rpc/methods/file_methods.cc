#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "proto/wire/base_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/table_wire.h"
#include "server/rpc/methods/foreign_write_methods.h"
#include "server/rpc/services.h"
#include "server/rpc/ticket.h"
#include "server/rpc/unary.h"
#include "server/state/errors.h"
#include "server/state/history/history.h"
#include "storage/base/status_macros.h"
#include "storage/model/history/encoding.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/remedy.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status GetFiles(const v1::GetFilesRequest& request,
                      Context& context,
                      v1::GetFilesResponse* response) {
  constexpr int kMaxPartitions = 1'000;
  constexpr size_t kEnoughFiles = 10'000;
  SKEP_RETURN_IF_ERROR(wire::CheckId("table_id", request.table_id()));
  SKEP_RETURN_IF_ERROR(
      wire::CheckCount("partitions", request.partitions_size(), 1, kMaxPartitions));
  size_t files = 0;
  for (const std::string& partition : request.partitions()) {
    if (files >= kEnoughFiles) break;
    const TableId id(request.table_id());
    SKEP_ASSIGN_OR_RETURN(FileRecord record, context.state.files().RecordOf(id, partition));
    if (const TableRow* table = context.state.catalog().FindTable(id);
        table != nullptr && request.with_cleaned()) {
      RecordedFiles all;
      DecodeRecordedFiles(
          context.state.history().FilesSince(*table, partition, {}).encoded,
          [&](const std::string& path, const RecordedFile& file) { all[path] = file; });
      for (const auto& [path, file] : all) record.Add(path, file);
    }
    wire::ToProto(record, response->add_records());
    files += record.files.size();
  }
  return absl::OkStatus();
}

v1::FileProblem::Kind ProblemKindToProto(table::FileProblem::Kind kind) {
  switch (kind) {
    case table::FileProblem::Kind::kMissing:
      return v1::FileProblem::KIND_MISSING;
    case table::FileProblem::Kind::kResized:
      return v1::FileProblem::KIND_RESIZED;
    case table::FileProblem::Kind::kChanged:
      return v1::FileProblem::KIND_CHANGED;
    case table::FileProblem::Kind::kUnreadable:
      return v1::FileProblem::KIND_UNREADABLE;
    case table::FileProblem::Kind::kUnexpected:
      break;
  }
  return v1::FileProblem::KIND_UNEXPECTED;
}

template <class AuditResponse>
void AddProblems(const duties::AuditReport& report, bool as_reader, AuditResponse& response) {
  response.set_problem_count(report.problem_count);
  for (const duties::AuditReport::Problem& problem : report.problems) {
    if (!as_reader && problem.kind == table::FileProblem::Kind::kUnreadable) {
      response.set_problem_count(response.problem_count() - 1);
      continue;
    }
    v1::FileProblem* to = response.add_problems();
    to->set_kind(ProblemKindToProto(problem.kind));
    to->set_partition(wire::WireText(problem.partition));
    to->set_path(wire::WireText(problem.path));
    to->set_message(wire::WireText(problem.message));
  }
}

template <class AuditRequest, class AuditResponse>
absl::Status AuditTableFiles(const Dependencies& d,
                             const AuditRequest& request,
                             Context& context,
                             AuditResponse*) {
  constexpr bool checks = std::is_same_v<AuditRequest, v1::CheckFilesRequest>;
  duties::TableAudit audit{.mode = duties::AuditMode::kAccept};
  SKEP_ASSIGN_OR_RETURN(audit.table, wire::FromProto(request.table(), "table"));
  SKEP_ASSIGN_OR_RETURN(audit.partition,
                        wire::PartitionFromProto(request.partition(), "partition"));
  if constexpr (checks) {
    constexpr int kMost = 1'000;
    SKEP_RETURN_IF_ERROR(wire::CheckCount("suspect_files", request.suspect_files_size(), 0, kMost));
    SKEP_RETURN_IF_ERROR(wire::CheckCount("partitions", request.partitions_size(), 0, kMost));
    audit.mode = request.as_reader() ? duties::AuditMode::kOpen : duties::AuditMode::kVerify;
    audit.suspects.assign(request.suspect_files().begin(), request.suspect_files().end());
    audit.partitions.assign(request.partitions().begin(), request.partitions().end());
  } else {
    const TableRow* const row = context.state.catalog().FindTable(audit.table);
    if (row != nullptr && !Ownership(*row).may_write()) {
      return WithRemedy(
          state::TableMayNot(audit.table, "accept other files for", "it is a replica"),
          RepairCommand(audit.table, audit.partition));
    }
    audit.planned.assign(request.planned().begin(), request.planned().end());
    audit.user = d.user_of(context.call.call.peer());
  }
  auto reply = [ticket = context.Defer(d.port), as_reader = audit.mode == duties::AuditMode::kOpen](
                   const absl::StatusOr<duties::AuditReport>& report) mutable {
    if (!report.ok()) return ticket.Refuse(report.status());
    if ((!checks || report->problems.empty()) && !report->unreadable.ok()) {
      return ticket.Refuse(report->unreadable);
    }
    AuditResponse response;
    if constexpr (checks) response.set_as_reader(as_reader);
    AddProblems(*report, as_reader, response);
    ticket.Reply(std::move(response));
  };
  d.directories.AuditTable(std::move(audit), std::move(reply));
  return absl::OkStatus();
}

}  // namespace

void AddFileMethods(const Dependencies& d, loop::Service& service) {
  AddMethod(service, "GetFiles", GetFiles);
  AddMethod(
      service, "CheckFiles", AuditTableFiles<v1::CheckFilesRequest, v1::CheckFilesResponse>, d);
  AddMethod(
      service, "AcceptFiles", AuditTableFiles<v1::AcceptFilesRequest, v1::AcceptFilesResponse>, d);
  AddForeignWriteMethods(d, service);
}

}  // namespace skep::rpc
