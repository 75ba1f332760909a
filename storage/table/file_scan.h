#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/predicate.h"
#include "storage/table/delete_set.h"
#include "storage/table/partition_values.h"
#include "storage/table/plain_files.h"
#include "storage/table/scan_cache.h"
#include "storage/table/scan_filter.h"
#include "storage/table/scan_pieces.h"

namespace skep::table {

// Some rows of a batch. Deletes leave long runs, and filters scattered rows.
using LiveRows = std::variant<std::vector<RowRun>, format::RowSelection>;

// Decodes one piece, or takes it from the cache, and finds the rows that the snapshot sees, that no
// delete hits (D-1, D-2) and that pass the filter. It judges runs of row ids, not single rows.
// Thread-compatible.
class FileScan {
 public:
  // What the files of one scan have in common.
  struct Spec {
    fs::FileSystem& fs;
    const WriteIdSnapshot& write_ids;
    ColumnMatching matching = ColumnMatching::kUnambiguous;
    int64_t batch_rows = 0;
    bool dictionaries = false;  // then the cache also has narrow columns
    bool row_ids = true;
    orc::TimeDefaults time_defaults;
    ScanCache* cache = nullptr;
    ScanCache::Key cache_key;  // identifies the rest of this struct; a file adds to `piece`
    std::vector<Column> table_columns;
    std::vector<Column> wanted;                        // of the table's
    std::vector<PartitionValue> partition;             // those that are wanted
    std::optional<format::BoundPredicate> predicate;   // skips stripes and row groups
    std::vector<format::KeyFilter> key_filters;        // likewise
    ScanFilter* filter = nullptr;                      // of single rows; may be null
    std::shared_ptr<format::DataFormat> plain_format;  // null for a full-ACID table
    FileFormat format = FileFormat::kOrc;
  };

  // Whether the verified tail of one of Skep's own files shows that no row passes. That spares a
  // lookup from opening each delta.
  static bool IsRuledOut(const Spec& spec, const SourceFile& file);

  // `spec` and the sets, which are those of the piece and may be null, must outlive the result.
  // `versions` takes the place of `deletes` in the first layout.
  static absl::StatusOr<std::unique_ptr<FileScan>> Open(const Spec& spec,
                                                        const ScanPiece& piece,
                                                        DeleteSet* deletes,
                                                        DeleteSet* victims,
                                                        RowVersions* versions);

  // Returns the next batch that has `live` rows, valid until the next call. The values of its other
  // rows are arbitrary. Returns nullptr at the end.
  absl::StatusOr<const DecodedRows*> Next(LiveRows* live);
  std::string warning() const { return plain_ ? plain_->warning() : ""; }

  // Since the last call. Fewer may have been decoded.
  int64_t TakeRowsJudged() { return std::exchange(rows_judged_, 0); }
  int64_t stripes_skipped() const { return source_ ? source_->counters().stripes_skipped : 0; }

 private:
  FileScan(const Spec& spec, DeleteSet* deletes) : spec_(spec), deletes_(deletes) {}
  absl::Status LookUp(const ScanPiece& piece);
  // Decodes the piece's columns that `key` names into the cache.
  absl::Status AddToCache(const ScanPiece& piece, ScanCache::Key key) const;
  absl::Status OpenFile(const ScanPiece& piece);
  absl::Status OpenAcidFile(const ScanPiece& piece);
  // Compares an ORC file without checksums of its own with the store's, if that costs little beside
  // decoding it: a small file before its first rows, and one that is decoded whole at the end.
  absl::Status VerifyIfCheap(bool at_end);
  // Fills `decoded_`; returns false at the end.
  absl::StatusOr<bool> Decode();
  absl::Status Remember();
  void TellCache();
  absl::Status FindSurvivors(DeleteSet& deletes,
                             const std::vector<orc::AcidRun>& ids,
                             std::vector<RowRun>* live) const;
  absl::Status Judge(const std::vector<orc::AcidRun>& ids, std::vector<RowRun>* live);
  absl::Status Select(const orc::Batch& keys, std::vector<orc::RowRange>* wanted);
  void TakeSelected(std::vector<RowRun>* live);
  absl::StatusOr<std::vector<RowRun>> FindVisibleRows();
  // Takes all rows of a batch. `stored` has the columns that the file has.
  absl::Status Filter(format::ColumnSource stored, format::RowSelection* rows) const;

  const Spec& spec_;
  DeleteSet* const deletes_;
  DeleteSet* victims_ = nullptr;
  RowVersions* versions_ = nullptr;
  SourceFile versioned_;  // the file, if there are `versions_`
  std::optional<ScanPiece> unverified_;
  bool check_write_ids_ = false;
  int64_t rows_judged_ = 0;
  DecodedRows decoded_;
  int64_t decoded_first_row_ = 0;
  int64_t decoded_length_ = 0;
  bool reader_filters_ = false;
  format::RowSelection passing_;  // of `decoded_`

  ScanCache::Entry cached_;
  size_t next_cached_ = 0;
  std::optional<ScanCache::Key> missed_;
  bool collects_ = false;  // for the cache
  std::vector<DecodedRows> collected_;
  int64_t decoded_bytes_ = 0;
  int64_t decoded_rows_ = 0;
  int64_t piece_rows_ = 0;  // if the reader filters

  // Rows are judged before they are decoded, unless the cache needs all of them.
  bool selects_ = false;
  int64_t selected_first_row_ = 0;
  std::vector<RowRun> selected_;
  size_t next_selected_ = 0;

  std::optional<PlainFileReader> plain_;
  ColumnMapping mapping_;
  std::unique_ptr<SourceReader> source_;  // last, because it calls Select
};

}  // namespace skep::table
