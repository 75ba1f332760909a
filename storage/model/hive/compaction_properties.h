#pragma once

// The properties that steer compaction, and those that one compaction may override.

#include <algorithm>
#include <string_view>

namespace skep {

// Of a table or a database.
inline constexpr char kNoAutoCompactionProperty[] = "no_auto_compaction";
inline constexpr char kWorkerPoolProperty[] = "hive.compactor.worker.pool";

// Hive's prefix for overrides, in WITH OVERWRITE TBLPROPERTIES and in a Thrift request.
inline constexpr std::string_view kOverridePrefix = "tblprops.";

// Set by the initiator: a minor compaction may leave alone the deltas up to this write id.
inline constexpr char kMergeAfterProperty[] = "skep.compaction.after.write.id";

// Those that only say how an ORC file is written. Others could change how the inputs are read.
inline bool MayCompactionOverride(std::string_view key) {
  constexpr std::string_view kKeys[] = {"orc.compress",
                                        "orc.compress.size",
                                        "orc.stripe.size",
                                        "orc.row.index.stride",
                                        "orc.bloom.filter.columns",
                                        "orc.bloom.filter.fpp"};
  return std::ranges::count(kKeys, key) > 0;
}

}  // namespace skep
