#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/read/reader.h"
#include "storage/format/orc/tail.h"
#include "storage/format/orc/write/memory_budget.h"
#include "storage/fs/file_system.h"
#include "storage/model/table.h"

namespace skep::orc {

struct WriterOptions {
  Compression compression = Compression::kZlib;
  uint64_t stripe_size = 64 << 20;    // bytes held after which a stripe ends
  uint64_t block_size = 256 << 10;    // uncompressed bytes of a chunk, below 8 MiB
  uint32_t row_index_stride = 10000;  // 0: no row index
  // In which days are stored and what the footer says: a compaction gives its source's
  // EffectiveCalendar(), so that numbers stay as they are. kUnknown counts as proleptic.
  Calendar calendar = Calendar::kProleptic;
  // Columns of the table with bloom filters, lower case; only primitive ones get one, and booleans
  // none.
  std::vector<std::string> bloom_columns;
  double bloom_false_positives = 0.01;
  // Entries of the footer beside Hive's three, which the writer sets whatever stands here.
  std::map<std::string, std::string> user_metadata;
  // Shared with other writers of this thread; must outlive the writer. nullptr: none.
  MemoryBudget* budget = nullptr;
  int threads = 1;  // that encode the columns of a large batch, with the caller's
  // Labels the file as ORC Java writer version 6 (Hive 3), whose decimal bounds readers ignore.
  // Only such a file can take stripes from a file that HasUnreliableDecimalBounds.
  bool unreliable_decimal_bounds = false;
};

// From table properties: `orc.compress`, `orc.stripe.size`, `orc.compress.size`,
// `orc.row.index.stride`, `orc.bloom.filter.columns`, `orc.bloom.filter.fpp`. Errors:
// kInvalidRequest naming the property.
absl::StatusOr<WriterOptions> WriterOptionsOf(const Properties& properties);

// Of a file that stripes of `tail`'s file can be copied into.
WriterOptions WriterOptionsLike(const Tail& tail);

// True if the file has a decimal column whose statistics may be wrong because of ORC-517.
bool HasUnreliableDecimalBounds(const Tail& tail);

// Why AcidWriter::CopyStripe would refuse the stripe for a file with these columns and options;
// empty if it would copy it. Errors: kCorruptFile.
absl::StatusOr<std::string> WhyNotCopyable(const Reader& source,
                                           size_t stripe,
                                           const std::vector<Column>& columns,
                                           const WriterOptions& options);

struct FileSummary {
  int64_t rows = 0;
  int64_t bytes = 0;
  AcidStats stats;
};

// A finished stripe of insert events in memory.
struct EncodedStripe;
using StripeSink = std::function<absl::Status(std::shared_ptr<const EncodedStripe>)>;

// Rows that are still encoded in their file.
struct StoredRows {
  std::shared_ptr<Reader> file;
  int64_t end = 0;         // no row from this position on will be asked for
  int64_t batch_rows = 0;  // to decode at once, at most
};

// Whether a writer with these columns and this codec can take StoredRows from the file.
bool CanAppendStored(const Tail& tail, const std::vector<Column>& columns, Compression codec);

// The part of AcidWriter that a stripe encoder has too.
class EventWriter {
 public:
  virtual ~EventWriter() = default;
  virtual absl::Status Append(const Batch& batch) = 0;
  // Like Append, but the values of the events are `rows` of `source`, and most are not encoded
  // again. The ranges must not be empty, and must ascend, also from call to call for one source.
  virtual absl::Status AppendStored(const Batch& events,
                                    const StoredRows& source,
                                    std::vector<RowRange> rows) = 0;
  virtual absl::StatusOr<FileSummary> Close() = 0;
};

// Encodes insert events and passes each finished stripe to `sink`, so that several threads can
// produce the stripes of one file. `path` names that file in messages.
std::unique_ptr<EventWriter> CreateStripeEncoder(const std::string& path,
                                                 const std::vector<Column>& columns,
                                                 const WriterOptions& options,
                                                 StripeSink sink);

// Writes one file of Hive's six-column ACID schema. Events must come in RW-8 order; a step back is
// kInternal naming both keys: an unsorted file breaks every merging reader. Confined to one thread.
//
// The file appears under a hidden temporary name and gets its own at Close, after the sync. Not
// closed = removed by the destructor. Writes `hive.acid.version`, `hive.acid.key.index`,
// `hive.acid.stats`.
//
// Memory: a stripe and some blocks per column, whatever the batches are.
class AcidWriter : public EventWriter {
 public:
  // Takes the system columns and `rows` (all columns, in order) of `batch`; rows == nullptr for
  // delete events. Where `row_struct_validity` is given, the row is null where that is.
  //
  // Errors: kValueOutOfRange with column and row: an instant in the last second before 1970 with a
  // millisecond or more (TY-17; one that a file holds was read a second later and is stored as it
  // was), a day that a hybrid calendar does not have; kStorageUnwritable; kInternal (rows of
  // another schema, a step back). After an error the writer is of no use but to be destroyed.
  absl::Status Append(const Batch& batch) override = 0;
  // The next event begins a stripe. Without events since the last one: nothing.
  virtual absl::Status EndStripe() = 0;
  // Ends the stripe and makes a stripe of another ACID file the next one: its bytes and statistics
  // as they are, its keys read once, for the key index and the order of events. Nothing else of it
  // is decoded. Memory: a batch.
  //
  // Errors: kNotSupported saying why the stripe cannot be part of this file (stripe_copy.h):
  // nothing was written then, and its events can be appended instead. As Append and Reader::Read.
  virtual absl::Status CopyStripe(Reader& source, size_t stripe) = 0;
  // Sets Stripe::undecoded of the one that has just been copied, which otherwise has its source's.
  virtual void SetUndecoded(bool undecoded) = 0;
  // Ends the stripe and appends one from an encoder with the same columns and options.
  virtual absl::Status AppendStripe(const EncodedStripe& stripe) = 0;
};

absl::StatusOr<std::unique_ptr<AcidWriter>> CreateAcidWriter(fs::FileSystem& fs,
                                                             const std::string& path,
                                                             const std::vector<Column>& columns,
                                                             const WriterOptions& options);

// A file that several transactions append to, each seeing what was flushed before it commits (T-3,
// H-9). It has its own name from the beginning; the side file beside it says how much of it counts,
// and goes away at Close. What was flushed stays, also if the writer is destroyed without Close;
// without a flush both files go then.
class StreamingAcidWriter : public AcidWriter {
 public:
  // Ends the stripe, writes a tail behind it, syncs, and then adds the file's length to the side
  // file, synced too: on return what was appended is durable and readable up to the length that is
  // returned. Without events since the last flush that is the last length.
  virtual absl::StatusOr<int64_t> Flush() = 0;
};

// `side_path` is acid::FlushLengthFileName's. Both files are made, the side file with length 0, and
// their names are durable.
absl::StatusOr<std::unique_ptr<StreamingAcidWriter>> CreateStreamingAcidWriter(
    fs::FileSystem& fs,
    const std::string& path,
    const std::string& side_path,
    const std::vector<Column>& columns,
    const WriterOptions& options);

}  // namespace skep::orc
