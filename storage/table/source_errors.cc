#include "storage/table/source_errors.h"

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"

namespace skep::table {

absl::Status MalformedError(const std::string& path, std::string_view what) {
  return MakeError(ErrorReason::kMalformedDirectory,
                   fmt::format("{} {}", Printable(path), what),
                   {{"path", path}});
}

absl::Status GoneIfNotFound(const absl::Status& status, const std::string& path) {
  if (!absl::IsNotFound(status)) return status;
  return MakeError(
      ErrorReason::kNotEnoughHistory,
      fmt::format("{} was listed and is gone: it was cleaned while this transaction no longer "
                  "held it, or the storage was unmounted; restart the transaction",
                  Printable(path)),
      {{"path", path}});
}

absl::Status MissingIfNotFound(const absl::Status& status, const std::string& dir) {
  if (!absl::IsNotFound(status) || ReasonOf(status) != ErrorReason::kUnspecified) return status;
  return MalformedError(dir,
                        "is missing: the directory was removed outside Skep or is not mounted, or "
                        "its partition was declared by a transaction that wrote nothing; check the "
                        "mount first. If it is a new external table's, create it");
}

bool IsDamage(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kMalformedDirectory || reason == ErrorReason::kCorruptFile ||
         (reason == ErrorReason::kNotSupported && MetadataOf(status)["what"] == "format");
}

absl::Status WithRepair(const absl::Status& status,
                        const TableName& table,
                        const std::string& partition) {
  return IsDamage(status) ? WithRemedy(status, RepairCommand(table, partition)) : status;
}

absl::Status CorruptError(const std::string& path, std::string_view what) {
  return MakeError(
      ErrorReason::kCorruptFile, fmt::format("{}: {}", Printable(path), what), {{"path", path}});
}

}  // namespace skep::table
