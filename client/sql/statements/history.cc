// SHOW HISTORY, ALTER TABLE ... EXECUTE ROLLBACK and UNDROP TABLE.

#include <algorithm>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/writes/write_locks.h"
#include "client/table/history/rollback.h"
#include "proto/wire/base_wire.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/model/values/temporal.h"

namespace skep::sql {

absl::Status ShowHistory(Context& context) {
  const Name name = context.parser.TakeName();
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(table));
  SKEP_ASSIGN_OR_RETURN(const VersionList list, core->ListVersions(table.name, 1, INT64_MAX));
  const auto count = [](std::optional<int64_t> rows) { return rows ? std::to_string(*rows) : ""; };
  // People read the session's time. A program needs the instant, to name the version by it.
  const bool is_local = context.environment.prints_results;
  const HiveType time{is_local ? TypeKind::kTimestamp : TypeKind::kTimestampLocalTz};
  TextTable rows;
  for (const CommittedVersion& version : list.versions) {
    std::string utc;
    AppendTimestamp({version.time.time_since_epoch().count() * 1000}, &utc);
    rows.push_back({std::to_string(version.number),
                    is_local ? context.LocalTimeText(version.time) : utc,
                    version.user,
                    std::string(VersionOpName(version.op)),
                    count(version.rows.added),
                    count(version.rows.removed)});
  }
  const HiveType number{TypeKind::kBigint}, text{TypeKind::kString};
  return context.EmitTyped({{{"version", number},
                             {"committed_at", time},
                             {"user", text},
                             {"operation", text},
                             {"rows_added", number},
                             {"rows_removed", number}}},
                           rows);
}

absl::Status RollBackTable(Context& context, const Name& name) {
  Parser& parser = context.parser;
  parser.Expect("ROLLBACK");
  parser.Expect("(");
  const Expression target = parser.TakeExpression();
  parser.Expect(")");
  SKEP_RETURN_IF_ERROR(FinishAlter(context, name).status());
  Translator translator = context.NewTranslator();
  const HistoryPoint point = translator.TranslatePoint(target);
  SKEP_RETURN_IF_ERROR(translator.status());
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, LockTable(context, {name, true}));
  SKEP_ASSIGN_OR_RETURN(client::Transaction* const transaction, context.transactions.ForReading());
  const auto poll = [&] {
    return context.interrupted ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  SKEP_ASSIGN_OR_RETURN(
      const client::RolledBack done,
      client::RollBackTable(*transaction, context.environment.fs, table.name, point, poll));
  if (done.partitions == 0) {
    context.message =
        fmt::format("{} has the rows of version {} already", table.name.ToString(), done.version);
    return absl::OkStatus();
  }
  context.message = fmt::format("rolled {} back to version {}: wrote {}",
                                table.name.ToString(),
                                done.version,
                                Counted(done.rows, "row"));
  if (table.partitioned()) context.message += " to " + Counted(done.partitions, "partition");
  return absl::OkStatus();
}

absl::Status UndropTable(Context& context) {
  using std::chrono::milliseconds;
  const Name name = context.parser.TakeName();
  const TableName full = context.Qualify(name);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  client::SessionImpl& session = context.session().impl();
  SKEP_ASSIGN_OR_RETURN(const auto status, session.Call(v1::GetStatusRequest()));
  if (!status.duties().cleaner()) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "the cleaner, which moves dropped tables, is off; set cleaner.enabled, or "
                     "finish the review of a restore");
  }
  v1::UndropTableRequest request;
  wire::ToProto(full, request.mutable_table());
  const std::string goes_on = "the daemon goes on bringing " + full.ToString() +
                              " back, and logs any trouble as purge.failed";
  for (int polls = 1; !context.interrupted; ++polls) {
    const auto reply = session.Call(request);
    SKEP_RETURN_IF_ERROR(context.At(name.offset, reply.status()));
    context.message = "brought back " + full.ToString();
    if (reply->done()) {
      // A later table of this name may have been purged, so this need not be the last one.
      if (const auto found = session.Call(client::RequestForTable(full)); found.ok())
        context.message += ", which was created at " +
                           FormatRfc3339(wire::FromProto(found->table().create_time()));
      return absl::OkStatus();
    }
    request.set_begun(reply->begun());
    if (polls == 25) context.environment.warn("this takes long; " + goes_on);
    context.environment.clock.SleepFor(std::min(polls * milliseconds(50), milliseconds(1000)));
  }
  return absl::CancelledError("interrupted; " + goes_on);
}

}  // namespace skep::sql
