#pragma once

#include <absl/status/statusor.h>

#include "client/cli/context.h"
#include "client/cli/options.h"

namespace skep::cli {

// The server's ListTransactions reply for these filters, all pages joined; type and age are looked
// at here.
absl::StatusOr<v1::ListTransactionsResponse> ListTransactions(Run& run,
                                                              const ShowTransactions& options);

}  // namespace skep::cli
