#pragma once

// The bytes of an ACID file: events become stripes, and a tail says what there is. Where the file
// lies, under which name and when it is synced, is the affair of `writer`.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/format/orc/acid/acid_events.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/cut/row_cutter.h"
#include "storage/format/orc/write/stripe_writer.h"
#include "storage/format/orc/write/tail_writer.h"
#include "storage/format/orc/write/writer.h"
#include "storage/fs/file_system.h"

namespace skep::orc {

struct EncodedStripe {
  FinishedStripe finished;
  AcidKey first;
  AcidKey last;
};

enum class RowLayout {
  kAcid,
  kPlain,  // only the table's columns; of a batch, only `length` and `rows` are used
};

// Confined to one thread.
class AcidFile {
 public:
  // `path` is for messages. `spill` is how the budget has the owner call EndStripe.
  AcidFile(std::unique_ptr<fs::WritableFile> file,
           std::string path,
           std::vector<Column> columns,
           const WriterOptions& options,
           std::function<absl::Status()> spill,
           RowLayout layout = RowLayout::kAcid);

  // Errors as AcidWriter::Append.
  absl::Status Append(const Batch& batch);
  absl::Status AppendStored(const Batch& events,
                            const StoredRows& source,
                            std::vector<RowRange> rows);
  absl::Status EndStripe();
  // As AcidWriter::CopyStripe. Precondition of the second: the first was OK.
  absl::Status CheckCopy(const Reader& source, size_t stripe) const;
  absl::Status CopyStripe(Reader& source, size_t stripe);
  void SetUndecoded(bool undecoded) { tail_.stripes.back().undecoded = undecoded; }
  absl::Status AppendStripe(const EncodedStripe& stripe);
  // Finished stripes go to `sink` instead of the file, which may then be null.
  void set_stripe_sink(StripeSink sink) { sink_ = std::move(sink); }
  // Ends the stripe and writes a tail for all there is. More may follow.
  absl::Status WriteTail();

  fs::WritableFile& file() { return *file_; }
  int64_t bytes() const { return static_cast<int64_t>(offset_); }
  // Events came since the last tail.
  bool has_news() const { return rows_ != rows_in_tail_; }
  FileSummary summary() const { return {rows_, bytes(), events_.stats()}; }
  // Gives the file up: its destructor removes it.
  void Drop() { file_.reset(); }

 private:
  ColumnWriter& row() { return plain_ ? stripe_.root() : *stripe_.root().children()[kRowField]; }
  void CloseCutter();
  absl::Status AppendEvents(const Batch& batch);
  absl::Status CheckShape(const Batch& batch) const;
  absl::Status AppendPart(const Batch& batch, AcidRunSlicer& ids, int64_t from, int64_t count);
  absl::Status WriteStripe(const EncodedStripe& stripe);
  absl::Status TakeKeys(Reader& source, size_t stripe);
  absl::Status AppendRow(const Batch& batch, int64_t from, int64_t count);
  absl::Status AtColumn(const absl::Status& status,
                        const Batch& batch,
                        int64_t from,
                        int64_t count) const;
  int64_t RowsOfNextPart(const Batch& batch, int64_t from) const;
  absl::Status Write(std::string_view bytes);

  std::unique_ptr<fs::WritableFile> file_;
  const std::string path_;
  const std::vector<Column> columns_;
  const bool plain_;
  const uint64_t stripe_size_;
  const int threads_;
  MemoryBudget::Share share_;
  BlockCompressor compressor_;
  const ColumnContext context_;
  StripeWriter stripe_;
  std::unique_ptr<RowCutter> cutter_;  // while the rows come from another file
  AcidEvents events_;
  StripeSink sink_;
  AcidKey first_in_stripe_;
  AcidKey last_in_stripe_;
  TailContents tail_;
  std::vector<AcidKey> key_index_;
  std::vector<uint8_t> row_validity_;  // of the batch that is being appended
  int64_t rows_ = 0, rows_in_tail_ = -1;
  uint64_t offset_ = 0;
  uint32_t checksum_ = 0;       // of the bytes up to there
  uint64_t bytes_per_row_ = 0;  // as the last part took them
};

}  // namespace skep::orc
