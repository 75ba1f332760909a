#include "client/sql/statements/execution.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>

#include "client/sql/statements/scan_planning.h"
#include "client/sql/statements/writes/change_writer.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/intervals.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/timestamp_type.h"

namespace skep::sql {
namespace {

// A large join needs the memory more than the cache does.
absl::Status RunPlan(Context& context, const Plan& plan, const ChunkConverter& convert) {
  constexpr int64_t kJoinBytesPerRow = 64;
  SessionMemory& memory = context.settings.memory;
  const auto fills_memory = [&](const TableScan& scan) {
    return scan.estimated_rows > memory.limit() / kJoinBytesPerRow;
  };
  if (std::ranges::count_if(plan.scans, fills_memory) < 2) return context.engine.Run(plan, convert);
  Plan uncached = plan;
  for (TableScan& scan : uncached.scans) scan.cache.reset();
  return memory.LendCache(context.engine, [&] { return context.engine.Run(uncached, convert); });
}

// Of an interval or an instant that is not NULL.
std::string TextAt(const arrow::Array& array,
                   int64_t row,
                   const HiveType& type,
                   const TimeZone& zone) {
  if (IsInterval(type)) {
    const auto& amounts = static_cast<const arrow::Decimal128Array&>(
        *static_cast<const arrow::StructArray&>(array).field(0));
    return IntervalText(FromDecimal128(arrow::Decimal128(amounts.GetValue(row))), type);
  }
  const WallTime time = format::TimestampReader(array).At(row);
  return InstantText(Int128{time.us} * 1000 + time.sub, zone);
}

// A column that is sent as another type than it has is printed as in Hive.
absl::StatusOr<format::BatchPtr> ResultBatch(const Chunk& chunk,
                                             const std::vector<Column>& computed,
                                             const std::vector<Column>& sent,
                                             const TimeZone& zone) {
  SKEP_ASSIGN_OR_RETURN(format::BatchPtr batch, ToBatch(chunk, computed));
  for (int i = 0; i < std::ssize(sent); ++i) {
    if (sent[i].type == computed[i].type) continue;
    const std::shared_ptr<arrow::Array> values = batch->column(i);
    format::BatchBuilder texts({sent[i]});
    for (int64_t row = 0; row < values->length(); ++row) {
      if (values->IsNull(row) ||
          !texts.column(0).AppendText(TextAt(*values, row, computed[i].type, zone)))
        texts.column(0).AppendNull();
    }
    const format::BatchPtr column = texts.Finish(values->length());
    SKEP_ASSIGN_OR_RETURN(
        batch,
        format::FromArrow(batch->SetColumn(i, column->schema()->field(0), column->column(0))));
  }
  return batch;
}

}  // namespace

absl::StatusOr<Plan> Prepare(Context& context,
                             const Translator& translator,
                             const Relation& relation) {
  SKEP_ASSIGN_OR_RETURN(Plan plan, translator.MakePlan(relation));
  SKEP_RETURN_IF_ERROR(PlanScans(context, plan.scans));
  return plan;
}

absl::Status SendRows(Context& context, const Plan& plan) {
  std::vector<Column> sent = plan.columns;
  const TimeZone& zone = context.settings.zone;
  const bool names_zone = context.environment.prints_results && !zone.is_utc();
  for (Column& column : sent) {
    // No client has a type for intervals.
    if (IsInterval(column.type) || (names_zone && column.type.kind == TypeKind::kTimestampLocalTz))
      column.type = {TypeKind::kString};
    if (!ContainsInterval(column.type)) continue;
    return MakeError(ErrorReason::kNotSupported,
                     "`" + column.name + "` has an interval inside; CAST that to a string");
  }
  // A query that fails before its first row prints nothing.
  bool started = false;
  const auto start = [&] {
    return std::exchange(started, true) ? absl::OkStatus() : context.sink.start({sent});
  };
  SKEP_RETURN_IF_ERROR(
      RunPlan(context, plan, [&](const Chunk& chunk) -> absl::StatusOr<ChunkAction> {
        SKEP_ASSIGN_OR_RETURN(auto batch, ResultBatch(chunk, plan.columns, sent, zone));
        return [&, batch = std::move(batch)] {
          SKEP_RETURN_IF_ERROR(start());
          return context.sink.batch(*batch);
        };
      }));
  return start();
}

absl::StatusOr<int64_t> WriteRows(Context& context,
                                  const Plan& plan,
                                  TableOutput& output,
                                  const std::function<absl::Status()>& before_move) {
  SKEP_RETURN_IF_ERROR(
      RunPlan(context, plan, [&](const Chunk& chunk) -> absl::StatusOr<ChunkAction> {
        SKEP_ASSIGN_OR_RETURN(auto batch, ToBatch(chunk, plan.columns));
        return [&, batch = std::move(batch)] { return output.statement().Insert(*batch); };
      }));
  SKEP_ASSIGN_OR_RETURN(const client::WriteResult result, output.Finish(before_move));
  return result.inserted;
}

absl::StatusOr<std::vector<int64_t>> ChangeRows(Context& context,
                                                const Plan& plan,
                                                const Change& change) {
  const auto all_are = [&](Action::Kind kind) {
    return std::ranges::count(change.actions, kind, &Action::kind) == std::ssize(change.actions);
  };
  const auto kind = all_are(Action::Kind::kDelete)   ? client::WriteKind::kDelete
                    : all_are(Action::Kind::kInsert) ? client::WriteKind::kInsert
                                                     : client::WriteKind::kUpdate;
  SKEP_ASSIGN_OR_RETURN(const auto writer, TableOutput::Open(context, plan.scans[0].table, kind));
  ChangeWriter changes(writer->statement(), plan.scans[0], change);
  SKEP_RETURN_IF_ERROR(
      RunPlan(context, plan, [&](const Chunk& chunk) { return changes.Convert(chunk); }));
  SKEP_RETURN_IF_ERROR(writer->Finish().status());
  return changes.counts();
}

}  // namespace skep::sql
