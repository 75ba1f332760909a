#include "client/sql/statements/execution.h"

#include <algorithm>
#include <set>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/sql/engine/key_filter.h"
#include "client/sql/statements/change_writer.h"
#include "client/sql/statements/statistics.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/intervals.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/timestamp_type.h"

namespace skep::sql {
namespace {

// Small enough to keep all threads busy, large enough that loading its deletes does not matter.
constexpr int64_t kSplitBytes = 6 << 20;

// Ignores deletes. Only the files of full-ACID tables have been opened.
int64_t EstimateRows(const table::ScanPiece& piece) {
  constexpr int64_t kBytesPerRow = 50;
  if (piece.rows) return piece.rows->end - piece.rows->begin;
  if (piece.file.tail != nullptr) return static_cast<int64_t>(piece.file.tail->rows);
  return piece.file_size.value_or(0) / kBytesPerRow + 1;
}

absl::StatusOr<std::vector<client::Split>> SplitsOf(Context& context, const TableScan& scan) {
  SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(scan.table));
  if (scan.changes)
    return client::PlanChanges(
        core,
        context.environment.fs,
        scan.table,
        *scan.changes,
        {scan.where, kSplitBytes, std::bind_front(&Context::LocalTimeText, &context)});
  SKEP_ASSIGN_OR_RETURN(
      const auto planner,
      client::SnapshotScan::Open(
          core,
          context.environment.fs,
          scan.table.name,
          {.where = scan.where, .on_warning = context.environment.warn, .as_of = scan.as_of}));
  return planner->PlanSplits(kSplitBytes);
}

absl::Status PlanScan(Context& context, TableScan& scan) {
  SKEP_ASSIGN_OR_RETURN(scan.splits, SplitsOf(context, scan));
  if (IsTransactional(scan.table.kind) && !scan.table.temporary && !scan.changes)
    scan.cache = context.settings.memory.cache();
  std::set<std::string> partitions;
  for (client::Split& split : scan.splits) {
    for (auto& [name, pieces] : split.partitions) {
      partitions.insert(name);
      std::erase_if(pieces, [&](const table::ScanPiece& piece) {
        return (piece.file.dir ? piece.file.dir->max_write_id : 0) < scan.min_write_id;
      });
      for (const table::ScanPiece& piece : pieces) scan.estimated_rows += EstimateRows(piece);
    }
  }
  scan.partitions.assign(partitions.begin(), partitions.end());
  if (scan.as_of || scan.changes) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::optional<Statistics> statistics,
                        LoadStatistics(context, scan.table));
  scan.has_statistics = statistics && statistics->valid && scan.min_write_id == 0;
  if (scan.has_statistics) scan.estimated_rows = statistics->EstimateRows(scan.where);
  return absl::OkStatus();
}

bool CanFilterBy(const Plan& plan, const TableScan& scan, const JoinKey& key) {
  const TableScan& other = plan.scans[key.other];
  const auto own_column = std::ranges::find(scan.columns, key.column, &Column::name);
  const auto column = std::ranges::find(other.columns, key.other_column, &Column::name);
  // The files of an external table may change between two reads.
  return IsTransactional(other.table.kind) && other.rows == nullptr &&
         own_column != scan.columns.end() && column != other.columns.end() &&
         KeyFilter::Supports(own_column->type, column->type);
}

// Null unless the scan is joined with one that is much smaller. Reads that one's keys.
absl::StatusOr<std::shared_ptr<KeyFilter>> MakeKeyFilter(Context& context,
                                                         const Plan& plan,
                                                         const TableScan& scan) {
  constexpr int64_t kMostKeys = 4'000'000;
  constexpr int64_t kLeastRatio = 8;
  for (const JoinKey& key : scan.join_keys) {
    const TableScan& other = plan.scans[key.other];
    if (!CanFilterBy(plan, scan, key) ||
        other.estimated_rows > std::min(kMostKeys, scan.estimated_rows / kLeastRatio)) {
      continue;
    }
    const auto column = std::ranges::find(other.columns, key.other_column, &Column::name);
    auto filter = std::make_shared<KeyFilter>(key.column, other.estimated_rows);
    Plan keys{fmt::format("SELECT {} FROM {}(0)", IdentifierSql(column->name), kScanFunction),
              {*column},
              {other}};
    keys.scans[0].cache.reset();
    SKEP_RETURN_IF_ERROR(context.engine.Run(keys, [&](const Chunk& chunk) {
      filter->Add(chunk.columns[0], column->type, chunk.size);
      return absl::OkStatus();
    }));
    return filter;
  }
  return nullptr;
}

constexpr int64_t kJoinBytesPerRow = 64;

// Whether two of the scans would each fill a hash table of `bytes`.
bool JoinsMoreThan(const Plan& plan, int64_t bytes) {
  return std::ranges::count_if(plan.scans, [bytes](const TableScan& scan) {
           return scan.estimated_rows > bytes / kJoinBytesPerRow;
         }) >= 2;
}

// A join that spills still needs memory for each of its partitions, and fails at about ten times
// the limit. So a large MERGE of one table into another runs once for each share of the keys.
absl::Status RunLargeJoin(Context& context, Plan& plan, absl::FunctionRef<absl::Status()> run) {
  constexpr int64_t kMostShares = 1024;
  SessionMemory& memory = context.settings.memory;
  for (TableScan& scan : plan.scans) scan.cache.reset();
  TableScan &target = plan.scans[0], &source = plan.scans[1];
  const auto key = std::ranges::find_if(
      target.join_keys, [&](const JoinKey& one) { return CanFilterBy(plan, target, one); });
  if (plan.scans.size() != 2 || key == target.join_keys.end() || source.null_extended)
    return memory.LendCache(context.engine, run);
  // Its room is not lent: memory that one share has freed may still be resident during the next.
  memory.ClearCache();
  const int64_t rows = std::min(target.estimated_rows, source.estimated_rows);
  const int64_t shares = std::min(rows / (memory.limit() / kJoinBytesPerRow + 1) + 1, kMostShares);
  for (int64_t share = 0; share < shares; ++share) {
    target.key_filter = std::make_shared<KeyFilter>(KeyFilter::Share(key->column, share, shares));
    source.key_filter =
        std::make_shared<KeyFilter>(KeyFilter::Share(key->other_column, share, shares));
    SKEP_RETURN_IF_ERROR(run());
  }
  return absl::OkStatus();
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
  for (TableScan& scan : plan.scans) SKEP_RETURN_IF_ERROR(PlanScan(context, scan));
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
  SKEP_RETURN_IF_ERROR(context.engine.Run(plan, [&](const Chunk& chunk) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const auto batch, ResultBatch(chunk, plan.columns, sent, zone));
    SKEP_RETURN_IF_ERROR(start());
    return context.sink.batch(*batch);
  }));
  return start();
}

absl::StatusOr<int64_t> WriteRows(Context& context,
                                  const Plan& plan,
                                  TableOutput& output,
                                  const std::function<absl::Status()>& before_move) {
  SKEP_RETURN_IF_ERROR(context.engine.Run(plan, [&](const Chunk& chunk) {
    const auto batch = ToBatch(chunk, plan.columns);
    return batch.ok() ? output.statement().Insert(**batch) : batch.status();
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
  Plan filtered = plan;
  SKEP_ASSIGN_OR_RETURN(filtered.scans[0].key_filter, MakeKeyFilter(context, plan, plan.scans[0]));
  const auto run = [&] {
    return context.engine.Run(filtered, [&](const Chunk& chunk) { return changes.Apply(chunk); });
  };
  const bool large = JoinsMoreThan(plan, context.settings.memory.limit());
  SKEP_RETURN_IF_ERROR(large ? RunLargeJoin(context, filtered, run) : run());
  SKEP_RETURN_IF_ERROR(writer->Finish().status());
  return changes.counts();
}

}  // namespace skep::sql
