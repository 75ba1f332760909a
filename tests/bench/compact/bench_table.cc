#include "tests/bench/compact/bench_table.h"

#include <fstream>
#include <numeric>
#include <random>
#include <vector>

#include "storage/acid/names.h"
#include "storage/base/check.h"
#include "storage/format/orc/write/writer.h"
#include "storage/format/vocabulary.h"
#include "storage/fs/posix_file_system.h"
#include "tests/bench/orc/bench_rows.h"

namespace skep::bench {
namespace {

// A batch without rows holds deletes.
void WriteBenchDelta(const BenchTable& table, int64_t write_id, orc::Batch batch) {
  fs::PosixFileSystem posix;
  const bool deletes = batch.rows == nullptr;
  batch.length = std::ssize(batch.row_id);
  batch.operation.assign(batch.length, deletes ? 2 : 0);
  batch.bucket.assign(batch.length, acid::EncodeBucket(0, 0));
  batch.current_write_id.assign(batch.length, write_id);
  const auto kind = deletes ? acid::DirKind::kDeleteDelta : acid::DirKind::kDelta;
  const std::string dir = fs::JoinPath(
      table.directory, acid::DeltaDirName(kind, WriteId(write_id), WriteId(write_id), 0));
  SKEP_CHECK(posix.CreateDirectories(dir).ok());
  std::ofstream(fs::JoinPath(dir, acid::kAcidVersionFile)) << "2";
  const auto writer =
      orc::CreateAcidWriter(posix, dir + "/bucket_00000", *ParseColumns(kBenchColumns), {}).value();
  SKEP_CHECK(writer->Append(batch).ok() && writer->Close().ok());
}

}  // namespace

void Generate(const BenchTable& table) {
  if (std::ifstream(table.ddl_path())) return;
  // Small deltas get different rows, or merging them would compress unrealistically well.
  const int64_t distinct = std::clamp<int64_t>(1'000'000 / table.rows_per_delta, 1, table.deltas);
  const auto raw = *arrow::RecordBatch::FromStructArray(
      AcidRows(distinct * table.rows_per_delta)->GetColumnByName("row"));
  const auto rows = format::ToVocabulary(*raw, *ParseColumns(kBenchColumns)).value();
  std::mt19937 random(1);
  orc::Batch deletes;
  for (int64_t id = 1; id <= table.deltas; ++id) {
    orc::Batch inserts{.rows =
                           rows->Slice(id % distinct * table.rows_per_delta, table.rows_per_delta)};
    inserts.original_write_id.assign(table.rows_per_delta, id);
    inserts.row_id.resize(table.rows_per_delta);
    std::iota(inserts.row_id.begin(), inserts.row_id.end(), 0);
    WriteBenchDelta(table, id, std::move(inserts));
    for (int64_t row = 0; row + 100 <= table.rows_per_delta; row += 100) {
      deletes.original_write_id.push_back(id);
      deletes.row_id.push_back(row + static_cast<int64_t>(random() % 100));
    }
  }
  if (table.deletes) WriteBenchDelta(table, table.highest_write_id(), std::move(deletes));
  std::ofstream(table.ddl_path()) << "CREATE TABLE `t`(" << kBenchColumns
                                  << ") STORED AS ORC TBLPROPERTIES ('transactional'='true')\n";
}

}  // namespace skep::bench
