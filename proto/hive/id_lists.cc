#include "proto/hive/id_lists.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace skep::hive {
namespace {

ValidIds Decode(int64_t high, const std::vector<int64_t>& invalid, const std::string& bits) {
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

}  // namespace

ValidIds FromThrift(const GetOpenTxnsResponse& txns) {
  return Decode(txns.txn_high_water_mark, txns.open_txns, txns.abortedBits);
}

ValidIds FromThrift(const TableValidWriteIds& write_ids) {
  return Decode(write_ids.writeIdHighWaterMark, write_ids.invalidWriteIds, write_ids.abortedBits);
}

}  // namespace skep::hive
