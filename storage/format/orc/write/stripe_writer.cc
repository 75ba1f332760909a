#include "storage/format/orc/write/stripe_writer.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <string>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/format/orc/checksums.h"
#include "storage/format/orc/write/tail_writer.h"

namespace skep::orc {

namespace {

void Flatten(ColumnWriter* column, std::vector<ColumnWriter*>* out) {
  out->push_back(column);
  for (const auto& child : column->children()) Flatten(child.get(), out);
}

proto::RowIndex IndexOf(const ColumnWriter& column) {
  proto::RowIndex index;
  for (const FinishedGroup& group : column.groups()) {
    proto::RowIndexEntry* entry = index.add_entry();
    entry->mutable_positions()->Add(group.positions.begin(), group.positions.end());
    *entry->mutable_statistics() = group.statistics;
  }
  return index;
}

proto::BloomFilterIndex BloomsOf(const ColumnWriter& column) {
  proto::BloomFilterIndex index;
  for (const FinishedGroup& group : column.groups()) {
    proto::BloomFilter* filter = index.add_bloom_filter();
    filter->set_hash_functions(column.bloom()->hash_functions());
    filter->set_utf8_bitset(group.bloom);
  }
  return index;
}

// The streams of a stripe in file order, and their list in its footer.
class StripeOutput {
 public:
  StripeOutput(const ColumnContext& context, FinishedStripe* stripe)
      : context_(context), stripe_(*stripe) {}

  absl::Status IndexStream(StreamKind kind, uint32_t column, const std::string& bytes) {
    SKEP_ASSIGN_OR_RETURN(const std::string framed, Frame(bytes));
    Write(std::make_shared<std::string>(framed));
    List(kind, column, framed.size());
    index_length_ += framed.size();
    return absl::OkStatus();
  }
  void DataStream(const FinishedStream& stream, uint32_t column) {
    for (const SharedBytes& part : stream.stream->parts()) Write(part);
    List(stream.kind, column, stream.stream->length());
    data_length_ += stream.stream->length();
  }
  // Writes the footer and the checksums.
  absl::StatusOr<Stripe> Finish(uint64_t rows) {
    SKEP_ASSIGN_OR_RETURN(std::string end, Frame(footer_.SerializeAsString()));
    const uint64_t footer_length = end.size();
    end += checksummer_.encoded();
    stripe_.bytes.push_back(std::make_shared<std::string>(end));
    stripe_.checksum = Crc32c(end, checksummer_.total());
    return Stripe{.index_length = index_length_,
                  .data_length = data_length_,
                  .footer_length = footer_length,
                  .rows = rows,
                  .checksums_length = checksummer_.encoded().size(),
                  .footer_checksum = Crc32c(end)};
  }

  proto::StripeFooter& footer() { return footer_; }

 private:
  absl::StatusOr<std::string> Frame(const std::string& bytes) const {
    return FrameSection(context_.compressor, context_.block_size, bytes);
  }
  void Write(const SharedBytes& bytes) {
    checksummer_.Add(*bytes);
    stripe_.bytes.push_back(bytes);
  }
  void List(StreamKind kind, uint32_t column, uint64_t length) {
    checksummer_.EndStream();
    proto::Stream* stream = footer_.add_streams();
    stream->set_kind(static_cast<uint32_t>(kind));
    stream->set_column(column);
    stream->set_length(length);
  }

  const ColumnContext& context_;
  FinishedStripe& stripe_;
  proto::StripeFooter footer_;
  StreamChecksummer checksummer_;
  uint64_t index_length_ = 0, data_length_ = 0;
};

}  // namespace

StripeWriter::StripeWriter(const ColumnContext& context,
                           std::unique_ptr<ColumnWriter> root,
                           uint32_t stride)
    : context_(context), root_(std::move(root)), stride_(stride) {
  Flatten(root_.get(), &columns_);
}

absl::Status StripeWriter::AppendTo(ColumnWriter& column, int64_t rows, AppendPart append) const {
  int64_t in_group = group_rows();
  for (int64_t from = 0; from < rows; in_group = 0) {
    if (in_group == 0) column.StartGroup();
    const int64_t count = std::min(stride_ == 0 ? rows : stride_ - in_group, rows - from);
    SKEP_RETURN_IF_ERROR(append(from, count));
    if (in_group + count == stride_) column.EndGroup();
    from += count;
  }
  return absl::OkStatus();
}

absl::Status StripeWriter::Append(int64_t rows, AppendPart append) {
  SKEP_RETURN_IF_ERROR(AppendTo(*root_, rows, append));
  rows_ += static_cast<uint64_t>(rows);
  return absl::OkStatus();
}

absl::Status StripeWriter::AppendInParallel(int64_t rows,
                                            AppendPart append,
                                            ColumnWriter& row,
                                            const arrow::ArrayDataVector& fields,
                                            int64_t first,
                                            int threads) {
  std::vector<std::unique_ptr<ColumnWriter>> columns = row.TakeChildren();
  // The largest begins, so that the threads end together.
  std::vector<size_t> order(columns.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, std::greater(), [&](size_t i) { return columns[i]->size(); });
  const absl::Status status =
      ParallelFor({.threads = static_cast<size_t>(threads)}, order.size(), [&](size_t i) {
        ColumnWriter& column = *columns[order[i]];
        return AppendTo(column, rows, [&](int64_t from, int64_t count) {
          return column.Append(*fields[order[i]], first + from, count);
        });
      });
  absl::Status all = status.ok() ? Append(rows, append) : status;
  for (std::unique_ptr<ColumnWriter>& column : columns) row.AddChild(std::move(column));
  return all;
}

absl::StatusOr<FinishedStripe> StripeWriter::End() {
  if (group_rows() > 0) root_->EndGroup();
  SKEP_RETURN_IF_ERROR(root_->Finish());
  FinishedStripe stripe;
  StripeOutput out(context_, &stripe);
  // Java's order: the index before the data, then by column, then by kind (FA-8).
  for (const ColumnWriter* column : columns_) {
    if (stride_ == 0) break;
    SKEP_RETURN_IF_ERROR(out.IndexStream(
        StreamKind::kRowIndex, column->column(), IndexOf(*column).SerializeAsString()));
    if (!column->has_bloom()) continue;
    SKEP_RETURN_IF_ERROR(out.IndexStream(
        StreamKind::kBloomFilterUtf8, column->column(), BloomsOf(*column).SerializeAsString()));
  }
  for (const ColumnWriter* column : columns_) {
    for (const FinishedStream& stream : column->Streams()) out.DataStream(stream, column->column());
    proto::ColumnEncoding* encoding = out.footer().add_columns();
    *encoding = column->Encoding();
    if (column->has_bloom() && stride_ > 0) encoding->set_bloom_encoding(kUtf8AndUtc);
    stripe.statistics.push_back(column->statistics());
  }
  out.footer().set_writer_timezone("UTC");
  SKEP_ASSIGN_OR_RETURN(stripe.lengths, out.Finish(rows_));
  root_->Clear();
  rows_ = 0;
  return stripe;
}

}  // namespace skep::orc
