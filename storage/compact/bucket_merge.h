#pragma once

// The row-by-row merges within one bucket: of its delete files into one, and of a range of its
// rows, less what was deleted or aborted. Memory: a batch of each open source.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/compact/event_merge.h"
#include "storage/compact/survey.h"
#include "storage/format/orc/write/writer.h"
#include "storage/fs/file_system.h"
#include "storage/model/hive_type.h"
#include "storage/model/snapshot.h"
#include "storage/table/row_filter.h"
#include "storage/table/sources.h"

namespace skep::compact {

// What happened to events, counted.
struct MergeTotals {
  int64_t rows_read = 0;
  int64_t rows_deleted = 0;
  int64_t rows_aborted = 0;
  int64_t rows_written = 0;
  int64_t deletes_read = 0;
  int64_t deletes_aborted = 0;
  int64_t deletes_written = 0;
  int64_t bytes_written = 0;
  int64_t files_written = 0;

  MergeTotals& operator+=(const MergeTotals& other);
  friend bool operator==(const MergeTotals&, const MergeTotals&) = default;
};

struct MergeOptions {
  std::vector<Column> columns;  // of the table, without partition columns
  std::vector<Column> wanted = {};  // as in EventMerge::Options
  ColumnMatching matching = ColumnMatching::kUnambiguous;
  std::set<std::string> dropped_columns;
  orc::WriterOptions orc;
  orc::TimeDefaults time_defaults;  // of the sources
  WriteIdSnapshot write_ids;        // in a reader's form: rows are judged one by one
  int64_t batch_rows = 16384;
  // Delete files of one bucket that are read at once; more are first merged into files of their own
  // (OUT-14).
  size_t max_open_deletes = 16;
  int64_t min_copy_bytes = 0;
  EventKind kind = EventKind::kInserts;  // of the files of a piece
};

struct BucketInputs {
  std::vector<SurveyedFile> inserts;
  std::vector<SurveyedFile> deletes;
};

struct StripeRef {
  const SurveyedFile* file = nullptr;
  const SurveyedStripe* stripe = nullptr;
};

struct FileRows {
  orc::RowRange rows;
  orc::AcidKey first;
};

// One task's part of a bucket: stripes to copy, then all rows from `first` to `last` to rewrite.
struct Piece {
  int32_t bucket = 0;
  std::vector<StripeRef> copies;
  std::map<const SurveyedFile*, FileRows> rewrites;  // the files are elements of one vector
  orc::AcidKey first;
  orc::AcidKey last;
  int64_t rewritten_bytes = 0;
  bool ends_bucket = false;
};

// `kept` are ascending rows of the run's batch.
using RowSink =
    std::function<absl::Status(const EventRun& run, const std::vector<table::RowRun>& kept)>;

// OUT-8, OUT-10, OUT-11: passes the piece's valid rows to `sink` in order, except those named in
// `deletes`, which may be null. Counts the rows read, deleted and aborted. Errors: those of
// EventMerge, `poll` and `sink`.
absl::StatusOr<MergeTotals> MergePiece(fs::FileSystem& fs,
                                       const Piece& piece,
                                       const SurveyedFile* deletes,
                                       const MergeOptions& options,
                                       const Action& poll,
                                       const RowSink& sink);

// OUT-9, OUT-10, OUT-14: writes the valid events of one bucket's delete files, of which there must
// be some, to `path`. Intermediate files are left in `scratch_dir`.
absl::StatusOr<table::SourceFile> MergeDeletes(fs::FileSystem& fs,
                                               const std::vector<SurveyedFile>& files,
                                               const std::string& path,
                                               const std::string& scratch_dir,
                                               const MergeOptions& options,
                                               const Action& poll);

}  // namespace skep::compact
