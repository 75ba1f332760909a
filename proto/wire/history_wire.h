#pragma once

// The versions of tables on the wire.

#include <absl/status/statusor.h>

#include "storage/model/history/version.h"

#include "proto/skep/v1/history.pb.h"

namespace skep::wire {

// For a message with `rows_added` and `rows_removed`.
template <class Message>
RowCounts RowCountsOf(const Message& from) {
  RowCounts rows;
  if (from.has_rows_added()) rows.added = from.rows_added();
  if (from.has_rows_removed()) rows.removed = from.rows_removed();
  return rows;
}
template <class Message>
void SetRowCounts(const RowCounts& rows, Message* to) {
  if (rows.added) to->set_rows_added(*rows.added);
  if (rows.removed) to->set_rows_removed(*rows.removed);
}

void ToProto(const CommittedVersion& from, v1::Version* to);
CommittedVersion FromProto(const v1::Version& from);

void ToProto(const HistoryPoint& from, v1::HistoryPoint* to);
// Errors: kInvalidRequest.
absl::StatusOr<HistoryPoint> FromProto(const v1::HistoryPoint& from);

}  // namespace skep::wire
