#pragma once

// Whether a stripe of one file can be part of another as it is. Its bytes say nothing of the
// schema, the codec, the row groups, the calendar or the faults of who wrote it: those a file says
// once, for all of its stripes (CF-8, ST-2, ST-3). Encodings, dictionaries and the writer's zone
// are the stripe's own and travel with it.

#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/read/reader.h"
#include "storage/format/orc/write/tail_writer.h"

namespace skep::orc {

// Why the stripe cannot be part of `into`; empty if it can. Errors: kCorruptFile as
// ReadStripeLayout.
absl::StatusOr<std::string> CopyMisfit(const Reader& source,
                                       size_t stripe,
                                       const TailContents& into);

struct CopiedStripe {
  Stripe entry;           // without the offset
  uint32_t checksum = 0;  // of all that was appended
};

// Appends the stripe's bytes to `out`, followed by their checksums. Errors: kCorruptFile, after it
// has written, if the source's own checksums differ.
absl::StatusOr<CopiedStripe> CopyStripeBytes(const Reader& source,
                                             size_t stripe,
                                             fs::WritableFile& out);

// The stripe's statistics as they stand, by column. Precondition: it has no CopyMisfit.
std::vector<proto::ColumnStatistics> StatisticsOf(const Tail& source, size_t stripe);

}  // namespace skep::orc
