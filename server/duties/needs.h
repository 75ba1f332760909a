#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "server/duties/initiator_rules.h"
#include "server/state/catalog/catalog.h"

namespace skep::duties {

// As CompactionNeed in the protocol describes it.
struct Need {
  int64_t cost = 0;
  compact::ObjectFacts facts;   // as readers see the partition
  int64_t delta_threshold = 0;  // more deltas than this make it due
  std::optional<CompactionType> due;
  int64_t rewrite_bytes = 0;
  std::string blocked_by;
  CompactionId under_way;
};

// Applies the initiator's rules to the record of a table's files, without any I/O. The record shows
// neither aborted writes nor what Trino would misread. It lives for one command on the loop.
class NeedEstimator {
 public:
  NeedEstimator(const state::State& state, const state::TableView& view, InitiatorRules rules);

  Need Of(const std::string& partition, Timestamp now) const;

 private:
  const state::State& state_;
  const state::TableView& view_;
  const InitiatorRules rules_;
  const acid::Visibility visibility_;
  const std::set<std::string> damaged_;
  const compact::Thresholds thresholds_;
};

}  // namespace skep::duties
