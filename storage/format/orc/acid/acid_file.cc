#include "storage/format/orc/acid/acid_file.h"

#include <algorithm>
#include <utility>

#include <arrow/array.h>
#include <arrow/buffer.h>
#include <arrow/record_batch.h>
#include <arrow/type.h>
#include <arrow/util/bit_util.h>
#include <arrow/util/byte_size.h>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/types.h"
#include "storage/format/orc/write/stripe_copy.h"
#include "storage/format/retype.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

constexpr uint32_t kFirstTableColumn = kRowField + 2;  // the root, the fields before, `row`
constexpr uint64_t kMostBlock = (1 << 23) - 1;         // what a chunk's header can say

// Rows are appended in parts after which the stripe may end: so many, or fewer where they are wide.
constexpr int64_t kMostRowsInPart = 4096;
constexpr int64_t kFirstRowsInPart = 128;
constexpr uint64_t kBytesInPart = 1 << 20;
constexpr int64_t kMostInputOfPart = 8 << 20;
// Starting threads pays only for larger parts, which in turn need a large stripe.
constexpr int64_t kMostRowsInParallelPart = 1 << 16;
constexpr uint64_t kParallelPartsInStripe = 16;
constexpr int64_t kLeastParallelValues = 1 << 16;
constexpr uint64_t kMostRowsInStripe = 1 << 30;  // readers count them in 31 bits

// A filter takes its room before it has a value: at most 1.4 MB.
constexpr uint32_t kMostBloomRows = 1 << 18;
constexpr double kLeastFalsePositives = 1e-9;

HiveType RootType(const std::vector<Column>& columns, RowLayout layout) {
  HiveType root{TypeKind::kStruct};
  for (const AcidField& field : kAcidFields) {
    root.children.push_back(HiveType{field.kind});
    root.field_names.emplace_back(field.name);
  }
  for (const Column& column : columns) {
    root.children.back().children.push_back(column.type);
    root.children.back().field_names.push_back(column.name);
  }
  return layout == RowLayout::kPlain ? root.children.back() : root;
}

std::vector<uint32_t> BloomColumns(const std::vector<Column>& columns,
                                   const WriterOptions& options,
                                   RowLayout layout) {
  std::vector<uint32_t> ids;
  uint32_t id = layout == RowLayout::kPlain ? 1 : kFirstTableColumn;
  for (const Column& column : columns) {
    const auto& names = options.bloom_columns;
    if (std::find(names.begin(), names.end(), column.name) != names.end()) ids.push_back(id);
    id += CountColumns(column.type);
  }
  return ids;
}

ColumnContext ContextOf(const WriterOptions& options, BlockCompressor* compressor) {
  ColumnContext context;
  context.compressor = compressor;
  context.block_size = std::clamp<uint64_t>(options.block_size, 1 << 10, kMostBlock);
  // What is not compressed afterwards is packed as tight as it can be.
  context.packing = options.compression == Compression::kNone ? Packing::kTight : Packing::kAligned;
  if (options.calendar == Calendar::kJulianGregorian) context.calendar = options.calendar;
  context.most_dictionary_bytes = std::max<uint64_t>(1 << 20, options.stripe_size / 4);
  context.bloom_rows = std::min(options.row_index_stride, kMostBloomRows);
  context.bloom_false_positives = std::max(options.bloom_false_positives, kLeastFalsePositives);
  return context;
}

TailContents EmptyTailFor(const std::vector<Column>& columns,
                          const WriterOptions& options,
                          RowLayout layout) {
  const ColumnContext context = ContextOf(options, nullptr);
  TailContents tail;
  tail.compression = options.compression;
  tail.block_size = context.block_size;
  tail.row_index_stride = options.row_index_stride;
  tail.calendar = context.calendar;
  if (options.unreliable_decimal_bounds) tail.writer = kJavaWriter;
  tail.user_metadata = options.user_metadata;
  tail.types = FlattenTree(RootType(columns, layout));
  return tail;
}

}  // namespace

absl::StatusOr<std::string> WhyNotCopyable(const Reader& source,
                                           size_t stripe,
                                           const std::vector<Column>& columns,
                                           const WriterOptions& options) {
  return CopyMisfit(source, stripe, EmptyTailFor(columns, options, RowLayout::kAcid));
}

AcidFile::AcidFile(std::unique_ptr<fs::WritableFile> file,
                   std::string path,
                   std::vector<Column> columns,
                   const WriterOptions& options,
                   std::function<absl::Status()> spill,
                   RowLayout layout)
    : file_(std::move(file)),
      path_(std::move(path)),
      columns_(std::move(columns)),
      plain_(layout == RowLayout::kPlain),
      stripe_size_(options.stripe_size),
      threads_(options.threads),
      share_(options.budget, std::move(spill)),
      compressor_(options.compression),
      context_(ContextOf(options, &compressor_)),
      stripe_(context_,
              MakeColumnWriter(
                  context_, RootType(columns_, layout), 0, BloomColumns(columns_, options, layout)),
              options.row_index_stride),
      tail_(EmptyTailFor(columns_, options, layout)) {}

absl::Status AcidFile::Append(const Batch& batch) {
  CloseCutter();
  return AppendEvents(batch);
}

absl::Status AcidFile::AppendStored(const Batch& events,
                                    const StoredRows& source,
                                    std::vector<RowRange> rows) {
  if (cutter_ == nullptr || cutter_->source().file != source.file) {
    CloseCutter();
    cutter_ = std::make_unique<RowCutter>(source, &row());
  }
  cutter_->Select(std::move(rows));
  return AppendEvents(events);
}

void AcidFile::CloseCutter() {
  if (cutter_ != nullptr) cutter_->Flush();
  cutter_.reset();
}

absl::Status AcidFile::AppendEvents(const Batch& batch) {
  SKEP_RETURN_IF_ERROR(CheckShape(batch));
  const std::vector<AcidRun> converted = RunsOfEvents(batch);
  const std::vector<AcidRun>& runs = converted.empty() ? batch.runs : converted;
  if (!plain_) {
    for (const AcidRun& run : runs) SKEP_RETURN_IF_ERROR(events_.CheckRun(run, path_));
  }
  AcidRunSlicer ids(runs);
  row_validity_.clear();
  if (batch.row_struct_validity != nullptr && batch.row_struct_validity->null_count() > 0) {
    row_validity_.assign(static_cast<size_t>(batch.length + 7) / 8, 0);
    for (int64_t i = 0; i < batch.length; ++i)
      arrow::bit_util::SetBitTo(row_validity_.data(), i, batch.row_struct_validity->IsValid(i));
  }
  for (int64_t from = 0; from < batch.length;) {
    const int64_t count = RowsOfNextPart(batch, from);
    const uint64_t before = stripe_.size();
    SKEP_RETURN_IF_ERROR(AppendPart(batch, ids, from, count));
    const uint64_t after = stripe_.size();
    // What is held grows in leaps, and a column gives back with its dictionary: the average of the
    // stripe counts as well, and the estimate falls slowly.
    const uint64_t grown = (after > before ? after - before : 0) / static_cast<uint64_t>(count);
    bytes_per_row_ =
        std::max({grown, after / stripe_.rows(), bytes_per_row_ - bytes_per_row_ / 8}) + 1;
    from += count;
    const bool full =
        after >= stripe_size_ || stripe_.rows() >= kMostRowsInStripe || stripe_.root().IsFull();
    SKEP_RETURN_IF_ERROR(full ? EndStripe() : share_.Hold(after));
  }
  return absl::OkStatus();
}

int64_t AcidFile::RowsOfNextPart(const Batch& batch, int64_t from) const {
  const uint64_t parallel_bytes = threads_ > 1 ? stripe_size_ / kParallelPartsInStripe : 0;
  const uint64_t bytes = std::max(kBytesInPart, parallel_bytes);
  const int64_t most = bytes > kBytesInPart ? kMostRowsInParallelPart : kMostRowsInPart;
  const int64_t likely =
      bytes_per_row_ == 0 ? kFirstRowsInPart : static_cast<int64_t>(bytes / bytes_per_row_);
  int64_t count = std::clamp<int64_t>(likely, 1, std::min(most, batch.length - from));
  // The rows before say nothing of wide ones that come all at once.
  const bool may_be_wide =
      batch.rows != nullptr && arrow::util::TotalBufferSize(*batch.rows) > kMostInputOfPart;
  while (count > 1 && may_be_wide &&
         arrow::util::ReferencedBufferSize(*batch.rows->Slice(from, count)).ValueOr(0) >
             kMostInputOfPart) {
    count /= 2;
  }
  return count;
}

absl::Status AcidFile::CheckShape(const Batch& batch) const {
  const size_t rows = batch.row_id.size();
  const bool even = batch.operation.size() == rows && batch.original_write_id.size() == rows &&
                    batch.bucket.size() == rows && batch.current_write_id.size() == rows;
  int64_t events = std::ssize(batch.row_id);
  for (const AcidRun& run : batch.runs) events += run.length;
  if (!even || (events != batch.length && !plain_))
    return MakeError(ErrorReason::kInternal, path_ + ": ACID columns of unequal length");
  if (batch.rows == nullptr) return absl::OkStatus();
  bool fits = batch.rows->num_rows() == batch.length &&
              batch.rows->num_columns() == static_cast<int>(columns_.size());
  for (int i = 0; fits && i < batch.rows->num_columns(); ++i) {
    fits = format::WithoutExtensions(format::ArrowTypeOf(columns_[static_cast<size_t>(i)].type))
               ->Equals(*format::WithoutExtensions(batch.rows->column(i)->type()));
  }
  return fits ? absl::OkStatus()
              : MakeError(ErrorReason::kInternal,
                          path_ + ": rows of another schema: " + batch.rows->schema()->ToString());
}

absl::Status AcidFile::AppendPart(const Batch& batch,
                                  AcidRunSlicer& ids,
                                  int64_t from,
                                  int64_t count) {
  std::vector<AcidRun> runs;
  const auto append = [&](int64_t first, int64_t rows) {
    if (!plain_) {
      runs.clear();
      ids.Slice(from + first, rows, &runs);
      if (stripe_.rows() == 0 && first == 0) first_in_stripe_ = runs.front().KeyAt(0);
      last_in_stripe_ = runs.back().LastKey();
      AcidEvents::Append(runs, &stripe_.root());
    }
    return AppendRow(batch, from + first, rows);
  };
  const bool parallel = threads_ > 1 && batch.rows != nullptr && cutter_ == nullptr &&
                        row_validity_.empty() &&
                        count * std::ssize(columns_) >= kLeastParallelValues;
  const absl::Status status =
      parallel ? stripe_.AppendInParallel(
                     count, append, row(), batch.rows->column_data(), from, threads_)
               : stripe_.Append(count, append);
  if (!status.ok()) return AtColumn(status, batch, from, count);
  rows_ += count;
  return absl::OkStatus();
}

absl::Status AcidFile::AppendRow(const Batch& batch, int64_t from, int64_t count) {
  if (cutter_ != nullptr) return cutter_->Append(count);
  if (batch.rows == nullptr) {
    row().AppendNulls(count);
    return absl::OkStatus();
  }
  std::shared_ptr<arrow::Buffer> validity;
  if (!row_validity_.empty()) {
    validity = std::make_shared<arrow::Buffer>(row_validity_.data(),
                                               static_cast<int64_t>(row_validity_.size()));
  }
  static const auto* const kAnyStruct =
      new std::shared_ptr<arrow::DataType>(arrow::struct_(arrow::FieldVector()));
  const auto fields = arrow::ArrayData::Make(
      *kAnyStruct, batch.length, {std::move(validity)}, batch.rows->column_data());
  return row().Append(*fields, from, count);
}

// Finds the value that could not be stored by storing each alone: the slow way, taken once.
absl::Status AcidFile::AtColumn(const absl::Status& status,
                                const Batch& batch,
                                int64_t from,
                                int64_t count) const {
  if (batch.rows == nullptr) return status;
  for (size_t c = 0; c < columns_.size(); ++c) {
    const auto& data = batch.rows->column_data(static_cast<int>(c));
    for (int64_t i = from; i < from + count; ++i) {
      const bool is_null =
          !row_validity_.empty() && !arrow::bit_util::GetBit(row_validity_.data(), i);
      if (is_null) continue;
      const auto alone = MakeColumnWriter(context_, columns_[c].type, 0);
      alone->StartGroup();
      if (alone->Append(*data, i, 1).ok()) continue;
      const std::string row = std::to_string(rows_ + i - from);
      return MakeError(
          ReasonOf(status),
          path_ + ": column " + columns_[c].name + ", row " + row + ": " + MessageOf(status),
          {{"path", path_}, {"column", columns_[c].name}, {"row", row}});
    }
  }
  return status;
}

absl::Status AcidFile::Write(std::string_view bytes) {
  SKEP_RETURN_IF_ERROR(file_->Append(bytes));
  offset_ += bytes.size();
  checksum_ = Crc32c(bytes, checksum_);
  return absl::OkStatus();
}

absl::Status AcidFile::EndStripe() {
  if (stripe_.rows() == 0) return absl::OkStatus();
  if (cutter_ != nullptr) cutter_->Flush();
  share_.Release();
  auto encoded = std::make_shared<EncodedStripe>();
  encoded->first = first_in_stripe_;
  encoded->last = last_in_stripe_;
  SKEP_ASSIGN_OR_RETURN(encoded->finished, stripe_.End());
  return sink_ ? sink_(std::move(encoded)) : WriteStripe(*encoded);
}

absl::Status AcidFile::AppendStripe(const EncodedStripe& stripe) {
  SKEP_RETURN_IF_ERROR(EndStripe());
  const auto rows = static_cast<int64_t>(stripe.finished.lengths.rows);
  SKEP_RETURN_IF_ERROR(events_.CheckInserts(stripe.first, stripe.last, rows, path_));
  rows_ += rows;
  return WriteStripe(stripe);
}

absl::Status AcidFile::WriteStripe(const EncodedStripe& stripe) {
  if (offset_ == 0) SKEP_RETURN_IF_ERROR(Write(kMagic));
  tail_.stripes.emplace_back(stripe.finished.lengths).offset = offset_;
  tail_.stripe_statistics.push_back(stripe.finished.statistics);
  key_index_.push_back(stripe.last);
  for (const SharedBytes& block : stripe.finished.bytes)
    SKEP_RETURN_IF_ERROR(file_->Append(*block));
  const uint64_t length = tail_.stripes.back().length() + tail_.stripes.back().checksums_length;
  offset_ += length;
  checksum_ = Crc32cCombine(checksum_, stripe.finished.checksum, length);
  return absl::OkStatus();
}

absl::Status AcidFile::CheckCopy(const Reader& source, size_t stripe) const {
  SKEP_ASSIGN_OR_RETURN(const std::string misfit, CopyMisfit(source, stripe, tail_));
  if (misfit.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kNotSupported,
                   "stripe " + std::to_string(stripe) + " of " + source.path() +
                       " cannot be copied into " + path_ + ": " + misfit,
                   {{"what", "stripe copy"}, {"path", source.path()}});
}

absl::Status AcidFile::CopyStripe(Reader& source, size_t stripe) {
  SKEP_RETURN_IF_ERROR(EndStripe());
  SKEP_RETURN_IF_ERROR(TakeKeys(source, stripe));
  if (offset_ == 0) SKEP_RETURN_IF_ERROR(Write(kMagic));
  SKEP_ASSIGN_OR_RETURN(const CopiedStripe copied, CopyStripeBytes(source, stripe, *file_));
  const uint64_t length = copied.entry.length() + copied.entry.checksums_length;
  tail_.stripes.emplace_back(copied.entry).offset = std::exchange(offset_, offset_ + length);
  checksum_ = Crc32cCombine(checksum_, copied.checksum, length);
  tail_.stripe_statistics.push_back(StatisticsOf(source.tail(), stripe));
  key_index_.push_back(last_in_stripe_);
  rows_ += static_cast<int64_t>(copied.entry.rows);
  return absl::OkStatus();
}

absl::Status AcidFile::TakeKeys(Reader& source, size_t stripe) {
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<BatchStream> stream,
                        source.Read({.columns = std::vector<std::string>(),
                                     .stripes = std::vector<size_t>{stripe},
                                     .acid_runs = true}));
  Batch batch;
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const bool more, stream->Next(&batch));
    if (!more) return absl::OkStatus();
    for (const AcidRun& run : batch.runs) {
      SKEP_RETURN_IF_ERROR(events_.CheckRun(run, path_));
      last_in_stripe_ = run.LastKey();
    }
  }
}

absl::Status AcidFile::WriteTail() {
  SKEP_RETURN_IF_ERROR(EndStripe());
  if (offset_ == 0) SKEP_RETURN_IF_ERROR(Write(kMagic));
  if (!plain_) {
    tail_.user_metadata[std::string(kAcidVersionEntry)] = kAcidVersion;
    tail_.user_metadata[std::string(kKeyIndexEntry)] = FormatKeyIndex(key_index_);
    tail_.user_metadata[std::string(kAcidStatsEntry)] = FormatAcidStats(events_.stats());
  }
  SKEP_ASSIGN_OR_RETURN(const std::string tail, SerializeTail(tail_, offset_, checksum_));
  SKEP_RETURN_IF_ERROR(Write(tail));
  rows_in_tail_ = rows_;
  return absl::OkStatus();
}

}  // namespace skep::orc
