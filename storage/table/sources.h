#pragma once

// From a selection to files: which data files of one table or partition hold events, with what a
// file that carries no row ids needs to give its rows theirs (O-2, O-6). Scans and compaction start
// here.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/format/orc/read/reader.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"
#include "storage/model/hive_type.h"
#include "storage/model/snapshot.h"
#include "storage/table/record/recorded_checksum.h"

namespace skep::table {

class ScanCache;

// Lists one table or partition directory, ordinary sub-directories as far as originals need them,
// and reads
// `_metadata_acid` where a base has no visibility suffix. Names that begin with '_' or '.' are left
// out (H-1). Errors: kMalformedDirectory (a name that looks like a delta and does not parse, an
// ACID directory below an ordinary one, something that is neither file nor directory);
// kNotEnoughHistory where entries go on going while they are looked at (D-14), a few times in a row;
// NOT_FOUND where the directory itself is absent.
absl::StatusOr<acid::Listing> ListDirectory(fs::FileSystem& fs, const std::string& dir);

// The files at any depth of a base or delta, relative to it, without hidden names and markers.
absl::StatusOr<std::vector<std::string>> ListVisibleFiles(fs::FileSystem& fs,
                                                          const std::string& dir);
// The same with the sizes that the listing shows.
absl::StatusOr<std::vector<fs::DirEntry>> ListVisibleEntries(fs::FileSystem& fs,
                                                             const std::string& dir);

// A retried rename or a second `cp -r` leaves a directory inside itself. The nested directory is
// safe to read only if it holds all the files. `files` is from ListVisibleFiles(dir).
absl::Status CheckNoNestedCopy(const std::string& dir, const std::vector<std::string>& files);

// The values of an event's operation column.
inline constexpr int32_t kInsertOperation = 0;
inline constexpr int32_t kUpdateOperation = 1;
inline constexpr int32_t kDeleteOperation = 2;

struct SourceFile {
  std::string path;
  std::optional<acid::AcidDirName> dir;  // none: an original
  int32_t bucket = 0;
  // Set where rows carry no identity (originals, raw files): write id, bucket property and the row
  // id of the file's first row.
  struct Synthetic {
    int64_t write_id = 0;
    int32_t bucket_property = 0;
    int64_t first_row_id = 0;
  };
  std::optional<Synthetic> synthetic;
  std::optional<int64_t> logical_length;  // from a flush-length side file (H-9)
  // As CollectSources read it, for planning: rows, stripes, statistics. Shared by copies.
  std::shared_ptr<const orc::Tail> tail;
  // Set by a scan that has yet to compare the file with the store's checksum. Shared by copies.
  std::shared_ptr<RecordedChecksum> recorded = nullptr;
  bool first_layout = false;  // that of its partition (RW-3)
  bool has_changes = false;   // it is no delete file, but has events that replace or delete rows

  bool holds_deletes() const { return dir && dir->kind == acid::DirKind::kDeleteDelta; }
  absl::Status VerifyRecorded(fs::FileSystem& fs) const {
    return recorded != nullptr ? recorded->Verify(fs, path) : absl::OkStatus();
  }
};

struct BucketSources {
  std::vector<SourceFile> inserts;  // base, then deltas in selection order, or originals by path
  std::vector<SourceFile> deletes;
};

// By bucket number. Opens the tail of every file. Empty files (0 bytes, or a streaming file with
// nothing flushed) are left out, but in a delete delta are kCorruptFile (RW-7). Errors:
// kNotSupported for files that are not ORC and raw files where they may not be (O-9: insert-only
// tables are so); kMalformedDirectory
// for raw and ACID files in one directory and originals whose name gives no bucket (O-5);
// the same for a base or delta nested in another; kCorruptFile, also for a copy of another file;
// kNotEnoughHistory for what is gone (D-14). The files and their sizes are added to `found`.
absl::StatusOr<std::map<int32_t, BucketSources>> CollectSources(fs::FileSystem& fs,
                                                                const std::string& dir,
                                                                const acid::Selection& selection,
                                                                FileSizes* found = nullptr,
                                                                ScanCache* tails = nullptr);

// An opened source: batches whose ACID vectors are always filled. A file that is gone is
// kNotEnoughHistory (D-14); an event in the wrong bucket's file (D-5), out of order (RW-8) or of
// the wrong operation is kCorruptFile, naming file and row.
class SourceReader {
 public:
  virtual ~SourceReader() = default;
  virtual const std::shared_ptr<orc::Reader>& file() const = 0;
  virtual absl::StatusOr<std::unique_ptr<orc::Batch>> Next() = 0;
  virtual const orc::ReadCounters& counters() const = 0;
};

// False where every row of the file is visible by its directory alone: originals (O-7), bases
// (V-5: a chosen base has nothing but resolved rows, whatever the list says of their ids), deltas
// whose whole range is valid. Otherwise each row's current write id has to be valid (D-2).
bool RowsNeedCheck(const SourceFile& file, const WriteIdSnapshot& write_ids);

// The columns of the newest insert file (by write id) among those with the most columns and
// the best names for them. Empty where there is no file.
std::vector<Column> NewestColumns(const std::map<int32_t, BucketSources>& sources);
// The table's columns in a file of this tail: the fields of `row`, or of the root of a non-ACID
// file. Column names are in lower case.
std::vector<Column> ColumnsOfTail(const orc::Tail& tail);

absl::StatusOr<std::unique_ptr<SourceReader>> OpenSource(fs::FileSystem& fs,
                                                         const SourceFile& file,
                                                         const orc::ReaderOptions& reader_options,
                                                         const orc::ReadOptions& read_options);

}  // namespace skep::table
