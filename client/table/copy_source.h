#pragma once

// For those who copy a table's files without reading their rows.

#include <absl/status/status.h>

#include "skep/session.h"
#include "storage/model/rows.h"
#include "storage/table/record/file_verifier.h"

namespace skep::client {

// Decodes the stripes of an ORC file that no checksum vouches for: those of another program, and
// those that a compaction has copied from such a file. The caller still compares the checksums that
// there are. Errors: those of table::VerifyFile.
absl::Status DecodeUnverifiedStripes(fs::FileSystem& fs,
                                     const table::FileToVerify& file,
                                     const fs::Poll& poll = nullptr);

// If `status` names a corrupt file of `table`, has the server read that file, and adds the remedy.
absl::Status ReportIfDamaged(Session& session, const TableRow& table, const absl::Status& status);

}  // namespace skep::client
