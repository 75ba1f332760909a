#pragma once

#include <string>

#include "server/duties/initiator_rules.h"

namespace skep::duties {

// LookAt for a table of this server. If it has skep.cluster.by, a rebalance is due when more than a
// tenth of the partition is not in that order, and nothing has been written there for a while.
absl::StatusOr<Outlook> LookAtClustered(fs::FileSystem& fs,
                                        const TableRow& table,
                                        const std::string& partition,
                                        const WriteIdSnapshot& write_ids,
                                        const TxnSnapshot& txns,
                                        const InitiatorRules& rules,
                                        Timestamp now,
                                        OutputNaming naming);

}  // namespace skep::duties
