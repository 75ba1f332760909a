#pragma once

// Recognizes the bases and deltas of writes that the store does not know, such as another system's.
// A snapshot takes them for uncommitted, so the comparison with the record passes over them.

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"
#include "storage/model/rows.h"
#include "storage/model/snapshot.h"

namespace skep::table {

// For one partition. The checks fail with kTableAheadOfStore, or with an error of reading.
class ForeignWriteCheck {
 public:
  // The references must outlive this.
  ForeignWriteCheck(fs::FileSystem& fs,
                    const TableRow& table,
                    const WriteIdSnapshot& write_ids,
                    const FileRecord& record)
      : fs_(fs), table_(table), write_ids_(write_ids), record_(record) {}

  // Both of the following.
  absl::Status Run(const acid::Listing& listing) const;
  // Finds an unrecorded directory that is older than the period in which its write id was issued.
  absl::Status CheckEarlyIds(const acid::Listing& listing) const;
  // Finds a write id that has not been issued. Unless the record is newer than the listing, that
  // may be a concurrent writer's, so the caller must confirm the error with IsStillAhead.
  absl::Status CheckIssued(const acid::Listing& listing) const;

  // The error for the directory `name`, with the ways out.
  absl::Status AheadOfStore(const std::string& name, std::string_view why) const;

 private:
  std::string PathOf(const std::string& name) const;
  std::string AdviceOnReusedIds() const;

  fs::FileSystem& fs_;
  const TableRow& table_;
  const WriteIdSnapshot& write_ids_;
  const FileRecord& record_;
};

// Whether a check's kTableAheadOfStore holds for `issued`, which is newer than the listing.
bool IsStillAhead(const absl::Status& error, const IssuedWriteIds& issued);

}  // namespace skep::table
