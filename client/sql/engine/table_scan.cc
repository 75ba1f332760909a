#include "client/sql/engine/table_scan.h"

#include <algorithm>
#include <mutex>
#include <numeric>
#include <optional>
#include <utility>

#include <arrow/api.h>

#include "client/sql/engine/bound_scan.h"
#include "client/sql/engine/vector_writer.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/base/task_runner.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"

namespace skep::sql {
namespace {

template <class T>
void Delete(void* object) {
  delete static_cast<T*>(object);
}

template <class T>
void CopyIds(const std::vector<T>& ids, int64_t first, int64_t count, duckdb_vector vector) {
  std::copy_n(ids.begin() + first, count, static_cast<T*>(duckdb_vector_get_data(vector)));
}

absl::StatusOr<client::SnapshotBatch> NumberedBatch(const arrow::RecordBatch& rows,
                                                    const std::vector<std::string>& columns) {
  std::vector<int> indices;
  indices.reserve(columns.size());
  for (const std::string& name : columns) indices.push_back(rows.schema()->GetFieldIndex(name));
  auto batch = std::make_unique<table::ScanBatch>();
  SKEP_ASSIGN_OR_RETURN(batch->rows, format::FromArrow(rows.SelectColumns(indices)));
  format::SelectRange(0, rows.num_rows(), &batch->live);
  batch->row_id.resize(rows.num_rows());
  std::iota(batch->row_id.begin(), batch->row_id.end(), 0);
  return client::SnapshotBatch{std::move(batch), ""};
}

}  // namespace

struct ScanFunction::Shared {
  BoundScan& bound;
  const TableScan& scan = bound.scan();
  std::vector<idx_t> positions = {};      // that DuckDB asked for
  std::vector<std::string> columns = {};  // those of them that are the table's
  bool row_ids = false;
  bool file_names = false;
  std::atomic<bool> gave_rows = false;  // those of TableScan::rows
  std::mutex mutex = {};                // guards what follows
  size_t next_split = 0;

  // Returns nullopt at the end, and otherwise adds to `taken` the number of splits in the result.
  std::optional<client::Split> TakeSplits(int64_t* taken);
};

// Each start in a file decompresses blocks again, so neighbours are read as one while enough are
// left for the other threads.
std::optional<client::Split> ScanFunction::Shared::TakeSplits(int64_t* taken) {
  constexpr size_t kMaxJoined = 32;
  static const size_t threads = AvailableCores();
  const std::lock_guard lock(mutex);
  if (next_split >= scan.splits.size()) return std::nullopt;
  const size_t end =
      next_split + std::min(kMaxJoined, 2 * (scan.splits.size() - next_split) / (3 * threads));
  client::Split split = scan.splits[next_split];
  do {
    ++*taken;
    ++next_split;
  } while (next_split < end && client::JoinSplits(&split, scan.splits[next_split]));
  return split;
}

struct ScanFunction::Cursor {
  std::unique_ptr<client::SnapshotScan> reader;
  std::shared_ptr<table::LoadedDeletes> deletes = std::make_shared<table::LoadedDeletes>();
  std::optional<client::SnapshotBatch> current;
  int64_t row = 0;                    // the number of live rows that were emitted
  int64_t splits = 0;                 // that are being read
  std::vector<VectorWriter> writers;  // by column of the batch

  // Where rows are to name their file, a split is read piece by piece.
  std::optional<client::Split> whole;
  std::deque<client::Split::Partition> pieces;  // of `whole` that are left, one in each
  Scalar file;

  int64_t remaining() const { return current ? std::ssize(current->batch->live) - row : 0; }
  // nullopt at the end.
  std::optional<client::Split> TakeSplit(Shared& shared);
  void Emit(const Shared& shared, int64_t count, duckdb_data_chunk output);
};

std::optional<client::Split> ScanFunction::Cursor::TakeSplit(Shared& shared) {
  while (pieces.empty()) {
    whole = shared.TakeSplits(&splits);
    if (!whole || !shared.file_names) return std::exchange(whole, std::nullopt);
    for (const client::Split::Partition& partition : whole->partitions) {
      for (const table::ScanPiece& piece : partition.pieces)
        pieces.push_back({partition.name, {piece}});
    }
  }
  client::Split one{whole->table,
                    whole->write_ids,
                    {},
                    whole->where,
                    {std::move(pieces.front())},
                    whole->is_past,
                    whole->past_files};
  pieces.pop_front();
  const std::string& path = one.partitions[0].pieces[0].file.path;
  file.text = path.starts_with('/') ? "file:" + path : path;
  if (!IsValidUtf8(file.text)) file.text = Printable(file.text);
  return one;
}

void ScanFunction::Cursor::Emit(const Shared& shared, int64_t count, duckdb_data_chunk output) {
  const table::ScanBatch& batch = *current->batch;
  const std::vector<std::string>& partitions = shared.scan.partitions;
  const auto rows = std::span(batch.live).subspan(row, count);
  writers.resize(shared.columns.size());
  int batch_column = 0;
  for (size_t i = 0; i < shared.positions.size(); ++i) {
    duckdb_vector vector = duckdb_data_chunk_get_vector(output, i);
    const idx_t position = shared.positions[i];
    if (position == BoundScan::kPartition) {
      const auto index =
          std::ranges::lower_bound(partitions, current->partition) - partitions.begin();
      std::fill_n(static_cast<int32_t*>(duckdb_vector_get_data(vector)), count, index);
    } else if (position == BoundScan::kFile) {
      const HiveType text{TypeKind::kString};
      for (int64_t at = 0; at < count; ++at) StoreScalar(&file, text, vector, at);
    } else if (position == BoundScan::kBucket) {
      CopyIds(batch.bucket, row, count, vector);
    } else if (position < BoundScan::kFirstTableColumn) {
      CopyIds(position == BoundScan::kWriteId ? batch.write_id : batch.row_id, row, count, vector);
    } else {
      const HiveType& type = shared.scan.columns[position - BoundScan::kFirstTableColumn].type;
      writers[batch_column].Write(*batch.rows->column(batch_column), rows, type, vector);
      ++batch_column;
    }
  }
  duckdb_data_chunk_set_size(output, count);
  row += count;
}

bool ScanFunction::Register(duckdb_connection connection) {
  const Owned<duckdb_table_function, duckdb_destroy_table_function> function(
      duckdb_create_table_function());
  duckdb_table_function_set_name(*function, std::string(kScanFunction).c_str());
  duckdb_table_function_add_parameter(*function, *MakeLogicalType({TypeKind::kInt}));
  duckdb_table_function_set_extra_info(*function, this, nullptr);
  duckdb_table_function_supports_projection_pushdown(*function, true);
  duckdb_table_function_set_bind(*function, Bind);
  duckdb_table_function_set_init(*function, Init);
  duckdb_table_function_set_local_init(*function, [](duckdb_init_info info) {
    duckdb_init_set_init_data(info, new Cursor, Delete<Cursor>);
  });
  duckdb_table_function_set_function(*function, Produce);
  SkepDuckdbExtension()->optimize_scans(connection, *function);
  return duckdb_register_table_function(connection, *function) == DuckDBSuccess;
}

void ScanFunction::StartQuery(const std::deque<TableScan>* scans, bool seeded) {
  scans_ = scans;
  seeded_ = seeded;
  rows_ = splits_done_ = splits_ = 0;
  const absl::MutexLock lock(&mutex_);
  status_ = absl::OkStatus();
}

absl::Status ScanFunction::status() const {
  const absl::MutexLock lock(&mutex_);
  return status_;
}

void ScanFunction::Bind(duckdb_bind_info info) {
  const auto& self = *static_cast<ScanFunction*>(duckdb_bind_get_extra_info(info));
  const Owned<duckdb_value, duckdb_destroy_value> index(duckdb_bind_get_parameter(info, 0));
  const TableScan& scan = self.scans_->at(duckdb_get_int32(*index));
  PlannedScan* const bound = new BoundScan(scan, /*may_restrict=*/!self.seeded_, info);
  duckdb_bind_set_bind_data(info, bound, Delete<PlannedScan>);
  // DuckDB has the flag backwards: with false, it takes the estimate for an upper bound.
  duckdb_bind_set_cardinality(info, scan.unfiltered_rows, /*is_exact=*/true);
}

void ScanFunction::Init(duckdb_init_info info) {
  auto* const bound = static_cast<PlannedScan*>(duckdb_init_get_bind_data(info));
  auto* shared = new Shared{static_cast<BoundScan&>(*bound)};
  const TableScan& scan = shared->scan;
  duckdb_init_set_init_data(info, shared, Delete<Shared>);
  for (idx_t i = 0; i < duckdb_init_get_column_count(info); ++i) {
    const idx_t position = shared->positions.emplace_back(duckdb_init_get_column_index(info, i));
    shared->row_ids |= position > BoundScan::kPartition && position < BoundScan::kFile;
    shared->file_names |= position == BoundScan::kFile;
    if (position < BoundScan::kFirstTableColumn) continue;
    shared->columns.push_back(scan.columns.at(position - BoundScan::kFirstTableColumn).name);
  }
  duckdb_init_set_max_threads(info, std::max<size_t>(scan.splits.size(), 1));
  static_cast<ScanFunction*>(duckdb_init_get_extra_info(info))->splits_ += std::ssize(scan.splits);
}

std::set<std::string> ScanFunction::TakeWarnings() {
  const absl::MutexLock lock(&mutex_);
  return std::exchange(warnings_, {});
}

absl::Status ScanFunction::Advance(Shared& shared, Cursor& cursor) {
  cursor.current.reset();
  cursor.row = 0;
  if (const format::BatchPtr& rows = shared.scan.rows;
      rows != nullptr && !shared.gave_rows.exchange(true)) {
    SKEP_ASSIGN_OR_RETURN(cursor.current, NumberedBatch(*rows, shared.columns));
  }
  while (!cursor.current) {
    if (cursor.reader == nullptr) {
      std::optional<client::Split> split = cursor.TakeSplit(shared);
      if (!split) break;
      split->columns = shared.columns;
      const bool counts = shared.bound.counts();
      client::SnapshotScanOptions options{.row_ids = shared.row_ids,
                                          .cache = seeded_ ? nullptr : shared.scan.cache,
                                          .last_deletes = cursor.deletes,
                                          .filter_rows = false,
                                          .gather_rows = counts,
                                          .key_filters = shared.bound.FinishFilters(),
                                          .no_columns = true};
      if (counts) options.batch_rows *= 8;
      options.warn = Warnings([this](const std::string& message) {
        const absl::MutexLock lock(&mutex_);
        warnings_.insert(message);
      });
      SKEP_ASSIGN_OR_RETURN(
          cursor.reader,
          client::SnapshotScan::OpenSplit(shared.scan.files != nullptr ? *shared.scan.files : fs_,
                                          *std::move(split),
                                          std::move(options)));
    }
    SKEP_ASSIGN_OR_RETURN(cursor.current, cursor.reader->Next());
    if (!cursor.current) {
      cursor.reader.reset();
      if (cursor.pieces.empty()) splits_done_ += std::exchange(cursor.splits, 0);
    }
  }
  if (cursor.current)
    rows_ += shared.bound.counts() ? cursor.current->batch->rows->num_rows() : cursor.remaining();
  return absl::OkStatus();
}

void ScanFunction::Produce(duckdb_function_info info, duckdb_data_chunk output) {
  auto& self = *static_cast<ScanFunction*>(duckdb_function_get_extra_info(info));
  auto& shared = *static_cast<Shared*>(duckdb_function_get_init_data(info));
  auto& cursor = *static_cast<Cursor*>(duckdb_function_get_local_init_data(info));
  if (cursor.remaining() == 0) {
    if (const absl::Status status = self.Advance(shared, cursor); !status.ok()) {
      duckdb_function_set_error(info, MessageOf(status).c_str());
      const absl::MutexLock lock(&self.mutex_);
      self.status_.Update(status);
      return;
    }
  }
  if (shared.bound.counts() && cursor.current) {
    *static_cast<int32_t*>(duckdb_vector_get_data(duckdb_data_chunk_get_vector(output, 0))) =
        static_cast<int32_t>(cursor.current->batch->rows->num_rows());
    cursor.current.reset();
    return duckdb_data_chunk_set_size(output, 1);
  }
  const int64_t count = std::min(cursor.remaining(), static_cast<int64_t>(duckdb_vector_size()));
  if (count > 0) cursor.Emit(shared, count, output);
}

}  // namespace skep::sql
