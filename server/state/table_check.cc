#include "server/state/table_check.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "server/state/stored_values.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::state {
namespace {

// In the order of CheckProgress.
constexpr std::array<std::string_view, 3> kProgressNames = {"pending", "partial", "failed"};

}  // namespace

absl::Status MarkUnchecked(const absl::Status& error, TableId table, CheckProgress progress) {
  ErrorMetadata metadata = MetadataOf(error);
  metadata["check"] = kProgressNames.at(static_cast<size_t>(progress));
  metadata["tableId"] = table.ToString();
  return MakeError(ReasonOf(error), MessageOf(error), std::move(metadata));
}

absl::Status NotChecked(TableId table,
                        const TableName& name,
                        CheckProgress progress,
                        const absl::Status& cause) {
  const std::string message = fmt::format(
      "{} has not been checked against the store since the server started ({}); try again shortly",
      name.ToString(),
      cause.ok() ? "its directories are being listed" : MessageOf(cause));
  return MarkUnchecked(
      MakeError(ErrorReason::kStoreBusy, message, {{"table", name.ToString()}}), table, progress);
}

absl::Status MarkProvisional(const absl::Status& suspension, Timestamp since) {
  ErrorMetadata metadata = MetadataOf(suspension);
  metadata["provisionalSince"] = EncodeStored(since);
  return MakeError(ReasonOf(suspension), MessageOf(suspension), std::move(metadata));
}

std::optional<Timestamp> ProvisionalSince(const absl::Status& suspension) {
  std::optional<Timestamp> since;
  if (suspension.ok()) return since;
  const std::string text = MetadataOf(suspension)["provisionalSince"];
  if (!text.empty()) DecodeStored(text, since.emplace());
  return since;
}

std::optional<CheckProgress> ProgressOf(const absl::Status& status) {
  if (status.ok()) return std::nullopt;
  const auto* const found = std::ranges::find(kProgressNames, MetadataOf(status)["check"]);
  if (found == kProgressNames.end()) return std::nullopt;
  return static_cast<CheckProgress>(found - kProgressNames.begin());
}

std::optional<TableId> UncheckedTableOf(const absl::Status& status) {
  if (!ProgressOf(status)) return std::nullopt;
  return TableId(ParseInt64(MetadataOf(status)["tableId"]).value_or(0));
}

}  // namespace skep::state
