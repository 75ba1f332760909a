#include "storage/model/hive/clustering.h"

#include <string>

#include <fmt/format.h>

#include "storage/base/quantities.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/known_properties.h"

namespace skep {
namespace {

absl::Status CheckSortColumnsExist(const TableRow& table) {
  const std::string order = PropertyIgnoreCase(table.properties, kSortedByProperty);
  for (const std::string_view part : SplitText(order, ',')) {
    const std::string key = AsciiLower(TrimBlanks(part));
    const auto exists = [&](const std::string& name) {
      return FindColumn(table.schema.columns, name) != nullptr;
    };
    if (order.empty() || exists(key) || exists(key.substr(0, key.rfind(' ')))) continue;
    return WrongPropertyValue(kSortedByProperty, order, "data columns of the table");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::optional<int64_t>> TargetFileSizeOf(const Properties& properties) {
  constexpr int64_t kLeastBytes = 64 << 10;
  const std::string text = PropertyIgnoreCase(properties, kTargetFileSizeProperty);
  if (text.empty()) {
    if (PropertyIgnoreCase(properties, kClusterByProperty).empty()) return std::nullopt;
    return INT64_MAX;
  }
  const std::optional<int64_t> bytes = ParseByteSize(TrimBlanks(text));
  if (bytes >= kLeastBytes) return bytes;
  return WrongPropertyValue(
      kTargetFileSizeProperty, text, "a size of at least 64KiB, such as 256MiB");
}

absl::Status CheckMayRebalance(const TableRow& table) {
  const bool is_bucketed = table.schema.bucketing.bucketed();
  if (HasRowIds(table.kind) && !is_bucketed) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNotSupported,
      is_bucketed ? "it is bucketed, so a hash decides each row's file" : "it is insert-only");
}

absl::Status CheckOrderProperties(const TableRow& table) {
  if (!IsTransactional(table.kind)) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(CheckSortColumnsExist(table));
  SKEP_ASSIGN_OR_RETURN(const std::optional<int64_t> size, TargetFileSizeOf(table.properties));
  if (!size) return absl::OkStatus();
  const std::string order = PropertyIgnoreCase(table.properties, kClusterByProperty);
  absl::Status status = CheckMayRebalance(table);
  if (!order.empty()) status.Update(ParseRowOrder(order, table.schema.columns).status());
  if (!order.empty() && IsSorted(table.properties))
    status.Update(MakeError(ErrorReason::kNotSupported, "it has the order of skep.sorted.by"));
  if (status.ok()) return status;
  const std::string_view key = order.empty() ? kTargetFileSizeProperty : kClusterByProperty;
  return MakeError(ReasonOf(status),
                   fmt::format("the property {} would not fit {}: {}; change or remove it",
                               key,
                               table.name.ToString(),
                               MessageOf(status)),
                   {{"field", std::string(key)}});
}

}  // namespace skep
