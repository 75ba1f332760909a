#include "client/cli/files/file_auditor.h"

#include <chrono>

#include "storage/base/status_macros.h"

namespace skep::cli {

FileAuditor::FileAuditor(Run& run)
    : invocation_{run.global(), {}, run.words()}, run_(run.io(), invocation_) {
  invocation_.global.timeout = run.global().timeout.value_or(std::chrono::minutes(30));
}

absl::StatusOr<Json> FileAuditor::Check(const TableName& table, const std::string& partition) {
  absl::StatusOr<Json> reply = Call("TableService.CheckFiles", table, partition);
  if (absl::IsUnimplemented(reply.status())) return Json::object();
  return reply;
}

absl::StatusOr<Json> FileAuditor::Accept(const TableName& table, const std::string& partition) {
  return Call("TableService.AcceptFiles", table, partition);
}

absl::StatusOr<Json> FileAuditor::Call(std::string_view method,
                                       const TableName& table,
                                       const std::string& partition) {
  const Json request = {{"table", {{"database", table.database}, {"table", table.table}}},
                        {"partition", partition}};
  SKEP_ASSIGN_OR_RETURN(const std::string answer, run_.Call(method, request.dump()));
  return ParseReply(answer);
}

}  // namespace skep::cli
