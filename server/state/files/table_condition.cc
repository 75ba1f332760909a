#include "server/state/files/table_condition.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::state {

absl::Status TableCondition::Refusal(const TableRow& table) const {
  if (!is_suspended()) return absl::OkStatus();
  if (!awaits_check()) return cause;
  const std::string name = table.name.ToString();
  absl::Status error = cause;
  if (kind == Kind::kUnchecked) {
    error =
        MakeError(ErrorReason::kStoreBusy,
                  fmt::format("{} has not been checked against the store yet ({})",
                              name,
                              cause.ok() ? "its directories are being listed" : MessageOf(cause)),
                  {{"table", name}});
  }
  ErrorMetadata metadata = MetadataOf(error);
  metadata["check"] = !cause.ok() ? "failed" : reads_by_partition ? "partial" : "pending";
  metadata["tableId"] = table.id.ToString();
  return MakeError(ReasonOf(error), MessageOf(error), std::move(metadata));
}

std::optional<TableId> UncheckedTableOf(const absl::Status& status) {
  ErrorMetadata metadata = MetadataOf(status);
  if (!metadata.contains("check")) return std::nullopt;
  return TableId(ParseInt64(metadata["tableId"]).value_or(0));
}

}  // namespace skep::state
