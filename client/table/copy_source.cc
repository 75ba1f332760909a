#include "client/table/copy_source.h"

#include <algorithm>
#include <string>
#include <utility>

#include "client/session/session_impl.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::client {

absl::Status DecodeUnverifiedStripes(fs::FileSystem& fs,
                                     const table::FileToVerify& file,
                                     const fs::Poll& poll) {
  if (file.checksum || !file.is_orc || file.size == 0) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto opened, fs.OpenForRead(file.path));
  const absl::StatusOr<orc::Tail> tail = orc::ReadTail(*opened, file.size);
  if (tail.ok() && tail->checksum && std::ranges::none_of(tail->stripes, &orc::Stripe::undecoded))
    return absl::OkStatus();
  return table::VerifyFile(fs, file, poll).status();
}

absl::Status ReportIfDamaged(Session& session, const TableRow& table, const absl::Status& status) {
  const std::string path = MetadataOf(status)["path"];
  if (ReasonOf(status) != ErrorReason::kCorruptFile || !IsTransactional(table.kind) ||
      !path.starts_with(table.location + "/"))
    return status;
  const std::string file = table::PathBelow(table.location, path);
  std::string partition;
  const auto parts = SplitText(file, '/');
  for (size_t i = 0; i < std::min(table.schema.partition_columns.size(), parts.size()); ++i)
    partition += (i > 0 ? "/" : "") + std::string(parts[i]);
  v1::CheckFilesRequest request;
  wire::ToProto(table.name, request.mutable_table());
  request.set_partition(partition);
  request.add_suspect_files(file);
  session.impl().Call(std::move(request)).IgnoreError();  // the repair looks for itself
  return WithRemedy(status, RepairCommand(table.name, partition));
}

}  // namespace skep::client
