#pragma once

#include <span>

#include <absl/status/status.h>

#include "client/kafka/message_decoder.h"
#include "storage/table/row_keys.h"

namespace skep::kafka {

// Keeps only the last message of each key, in the order that they had. `batches` are those of a
// merge, oldest first. One that is left without rows gets null for them.
absl::Status KeepLastOfEachKey(const table::RowKeys& encoding, std::span<Changes> batches);

}  // namespace skep::kafka
