#include "tests/storage/format/made_file.h"

#include <string_view>

#include "storage/base/check.h"
#include "storage/format/orc/encoding/block_compressor.h"
#include "storage/format/orc/encoding/int_encoder.h"
#include "storage/format/orc/types.h"
#include "storage/format/orc/write/tail_writer.h"

namespace skep::testing {

namespace {

constexpr std::string_view kMagic = "ORC";
constexpr size_t kBlock = 1 << 16;

// Of sections as they lie in the file.
orc::proto::PostScript PostScriptOf(const std::string& metadata,
                                    const std::string& footer,
                                    orc::Compression compression) {
  orc::proto::PostScript ps;
  ps.set_footer_length(footer.size());
  ps.set_metadata_length(metadata.size());
  ps.set_compression(static_cast<uint32_t>(compression));
  if (compression != orc::Compression::kNone) ps.set_compression_block_size(kBlock);
  ps.add_version(0);
  ps.add_version(12);
  ps.set_magic(std::string(kMagic));
  return ps;
}

std::string Ended(const orc::proto::PostScript& ps) {
  const std::string bytes = ps.SerializeAsString();
  return bytes + static_cast<char>(bytes.size());
}

}  // namespace

std::string BytesOf(const MadeFile& file) {
  const std::vector<orc::TypeNode> types = orc::FlattenTree(file.root);
  orc::proto::StripeFooter stripe;
  std::string body(kMagic);
  uint64_t index_length = 0;
  for (const MadeFile::Stream& stream : file.streams) {
    orc::proto::Stream* listed = stripe.add_streams();
    listed->set_kind(static_cast<uint32_t>(stream.kind));
    listed->set_column(stream.column);
    listed->set_length(stream.bytes.size());
    if (stream.kind >= orc::StreamKind::kRowIndex) index_length += stream.bytes.size();
    body += stream.bytes;
  }
  for (size_t i = 0; i < types.size(); ++i) {
    const orc::Encoding encoding =
        i < file.encodings.size() ? file.encodings[i] : orc::Encoding{orc::EncodingKind::kDirectV2};
    orc::proto::ColumnEncoding* listed = stripe.add_columns();
    listed->set_kind(static_cast<uint32_t>(encoding.kind));
    if (encoding.dictionary_size > 0) listed->set_dictionary_size(encoding.dictionary_size);
  }
  if (!file.zone.empty()) stripe.set_writer_timezone(file.zone);
  if (file.edit_stripe_footer) file.edit_stripe_footer(&stripe);
  const std::string stripe_footer = Stored(file.compression, stripe.SerializeAsString());

  orc::proto::Footer footer;
  footer.set_header_length(kMagic.size());
  orc::proto::StripeInformation* info = footer.add_stripes();
  info->set_offset(kMagic.size());
  info->set_index_length(index_length);
  info->set_data_length(body.size() - kMagic.size() - index_length);
  info->set_footer_length(stripe_footer.size());
  info->set_number_of_rows(file.rows);
  orc::AppendTypes(types, &footer);
  footer.set_number_of_rows(file.rows);
  footer.set_row_index_stride(file.row_index_stride);
  footer.set_writer(file.writer);
  footer.set_calendar(static_cast<uint32_t>(file.calendar));
  if (file.edit_footer) file.edit_footer(&footer);
  const std::string metadata = Stored(file.compression, file.metadata.SerializeAsString());
  const std::string last = Stored(file.compression, footer.SerializeAsString());
  orc::proto::PostScript ps = PostScriptOf(metadata, last, file.compression);
  ps.set_writer_version(file.writer_version);
  if (file.edit_postscript) file.edit_postscript(&ps);
  return body + stripe_footer + metadata + last + Ended(ps);
}

std::string Stored(orc::Compression compression, const std::string& bytes) {
  orc::BlockCompressor compressor(compression);
  orc::OutStream stream(&compressor, kBlock);
  stream.Append(bytes);
  SKEP_CHECK(stream.Finish().ok());
  return stream.ToString();
}

std::string TailOf(const std::string& metadata, const std::string& footer) {
  return metadata + footer + Ended(PostScriptOf(metadata, footer, orc::Compression::kNone));
}

std::string IntegersOf(const std::vector<int64_t>& values, orc::Signedness signedness) {
  orc::BlockCompressor none(orc::Compression::kNone);
  orc::IntEncoder encoder(&none, kBlock, signedness, orc::Packing::kTight);
  encoder.Add(values.data(), values.size());
  SKEP_CHECK(encoder.Finish().ok());
  return encoder.stream().ToString();
}

}  // namespace skep::testing
