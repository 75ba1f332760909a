#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "client/cli/context.h"
#include "client/cli/output/reply.h"

namespace skep::cli {

// Has the server compare table directories with their recorded files. It looks at every file, so
// these calls get a connection with a longer deadline. `run` must outlive the auditor.
class FileAuditor {
 public:
  explicit FileAuditor(Run& run);

  // A CheckFilesResponse, which is empty if the server is too old to keep a record. An empty
  // partition stands for all.
  absl::StatusOr<Json> Check(const TableName& table, const std::string& partition = "");
  // The same, but makes the record match.
  absl::StatusOr<Json> Accept(const TableName& table, const std::string& partition);

 private:
  absl::StatusOr<Json> Call(std::string_view method,
                            const TableName& table,
                            const std::string& partition);

  Invocation invocation_;
  Run run_;
};

}  // namespace skep::cli
