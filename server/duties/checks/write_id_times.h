#pragma once

#include <cstdint>
#include <map>

#include "storage/base/clock.h"
#include "storage/model/ids.h"

namespace skep::duties {

// Remembers, to about an hour, when the write ids of one table were issued. A quiet partition goes
// unlisted for days, so another system may have used the same id there long before.
class WriteIdTimes {
 public:
  // `next` has not been issued by `now`.
  void Observe(WriteId next, MonoTime now);
  bool empty() const { return unissued_at_.empty(); }
  // As IssuedWriteIds::early. The storage's clock must have shown `storage_time` before `now`.
  std::map<int64_t, Timestamp> Periods(Timestamp storage_time, MonoTime now) const;

 private:
  std::map<int64_t, MonoTime> unissued_at_;
};

}  // namespace skep::duties
