#include "proto/hive/id_lists.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::hive {
namespace {

ValidIds DecodeIdList(int64_t high, const std::vector<int64_t>& invalid, const std::string& bits) {
  ValidIds ids{.high = high};
  for (size_t i = 0; i < invalid.size(); ++i) {
    if (invalid[i] > high) continue;
    // Trailing zero bytes are not sent.
    if (i / 8 < bits.size() && (static_cast<uint8_t>(bits[i / 8]) >> (i % 8) & 1) != 0) {
      ids.aborted.Add(invalid[i]);
    } else {
      ids.open.push_back(invalid[i]);
    }
  }
  std::ranges::sort(ids.open);
  return ids;
}

absl::Status EncodeIdList(const ValidIds& ids, std::vector<int64_t>* invalid, std::string* bits) {
  constexpr int64_t kMaxIds = 1'000'000;
  *invalid = ids.open;
  for (const auto& [first, last] : ids.aborted.intervals()) {
    if (last - first >= kMaxIds - std::ssize(*invalid)) {
      return MakeError(ErrorReason::kValueOutOfRange,
                       "over a million ids are aborted; compact and clean the table first");
    }
    for (int64_t id = first; id <= last; ++id) invalid->push_back(id);
  }
  std::ranges::sort(*invalid);
  for (size_t i = 0; i < invalid->size(); ++i) {
    if (!ids.IsAborted((*invalid)[i])) continue;
    bits->resize(i / 8 + 1);
    bits->back() = static_cast<char>(bits->back() | 1 << (i % 8));
  }
  return absl::OkStatus();
}

}  // namespace

ValidIds FromThrift(const GetOpenTxnsResponse& txns) {
  return DecodeIdList(txns.txn_high_water_mark, txns.open_txns, txns.abortedBits);
}

ValidIds FromThrift(const TableValidWriteIds& write_ids) {
  return DecodeIdList(
      write_ids.writeIdHighWaterMark, write_ids.invalidWriteIds, write_ids.abortedBits);
}

absl::StatusOr<GetOpenTxnsResponse> ToThrift(const ValidIds& txns) {
  GetOpenTxnsResponse result;
  result.txn_high_water_mark = txns.high;
  if (!txns.open.empty()) result.__set_min_open_txn(txns.MinOpen());
  SKEP_RETURN_IF_ERROR(EncodeIdList(txns, &result.open_txns, &result.abortedBits));
  return result;
}

absl::StatusOr<TableValidWriteIds> ToThrift(const WriteIdSnapshot& write_ids) {
  const ValidIds& ids = write_ids.ids;
  TableValidWriteIds result;
  result.fullTableName = write_ids.table.ToString();
  result.writeIdHighWaterMark = ids.high;
  if (!ids.open.empty()) result.__set_minOpenWriteId(ids.MinOpen());
  SKEP_RETURN_IF_ERROR(EncodeIdList(ids, &result.invalidWriteIds, &result.abortedBits));
  return result;
}

}  // namespace skep::hive
