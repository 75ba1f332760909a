#pragma once

// Finds the bases and deltas that no transaction of this store wrote. They are another
// system's, or the store is an older copy. Going on would hide committed rows and clean live data.

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/state/catalog/catalog.h"
#include "server/state/files/files.h"
#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

struct ForeignDirectory {
  std::string partition;
  acid::AcidDirName name;
  std::string why;  // continues the name
  // For an early write id of release 0.5.0: it is foreign only if it was written before this.
  std::optional<Timestamp> if_older = {};
};

// Those with a write id that has not been issued, or whose aborted write never declared the
// partition. For a command that runs after the listing.
std::vector<ForeignDirectory> FindByWriteId(const state::State& state,
                                            const TableRow& table,
                                            const std::string& partition,
                                            const acid::Listing& listing);
// Whether that may find any, by a view from before the listing.
bool MayBeForeign(const state::TableView& view, const acid::Listing& listing);
// Suspends the table if it does, and returns the error. `table` is as it was when listed.
absl::Status SuspendIfAhead(state::State& state,
                            const TableRow& table,
                            const std::string& partition,
                            const acid::Listing& listing);

// For what was found in a listing that has only names: drops the outputs of compactions, and what
// is not as old as its `if_older`. Errors: those of reading.
absl::Status Confirm(fs::FileSystem& fs,
                     const TableRow& table,
                     std::vector<ForeignDirectory>& found);

// The outputs of compactions that the store does not know to have committed, although they did.
std::vector<ForeignDirectory> FindByTransaction(fs::FileSystem& fs,
                                                const state::TableView& view,
                                                TxnId highest_txn,
                                                const std::string& partition,
                                                const acid::Listing& listing);

}  // namespace skep::duties
