#include "storage/format/orc/statistics.h"

#include <mutex>
#include <utility>

#include "storage/format/orc/encoding/chunks.h"
#include "storage/format/orc/encoding/wire_scan.h"

namespace skep::orc {

namespace {

void SetStrings(const proto::StringStatistics& from, ColumnStatistics* to) {
  if (from.has_minimum()) to->string_min = from.minimum();
  if (from.has_maximum()) to->string_max = from.maximum();
  if (from.has_lower_bound()) {
    to->string_min = from.lower_bound();
    to->string_min_truncated = true;
  }
  if (from.has_upper_bound()) {
    to->string_max = from.upper_bound();
    to->string_max_truncated = true;
  }
  if (from.has_sum()) to->string_length_sum = from.sum();
}

}  // namespace

ColumnStatistics FromProto(const proto::ColumnStatistics& from) {
  ColumnStatistics to;
  if (from.has_number_of_values()) to.values = from.number_of_values();
  to.has_null = !from.has_has_null() || from.has_null();
  if (from.has_int_statistics()) {
    const proto::IntegerStatistics& ints = from.int_statistics();
    if (ints.has_minimum()) to.int_min = ints.minimum();
    if (ints.has_maximum()) to.int_max = ints.maximum();
    if (ints.has_sum()) to.int_sum = ints.sum();
  }
  if (from.has_double_statistics()) {
    const proto::DoubleStatistics& doubles = from.double_statistics();
    if (doubles.has_minimum()) to.double_min = doubles.minimum();
    if (doubles.has_maximum()) to.double_max = doubles.maximum();
    if (doubles.has_sum()) to.double_sum = doubles.sum();
  }
  if (from.has_string_statistics()) SetStrings(from.string_statistics(), &to);
  if (from.has_binary_statistics() && from.binary_statistics().has_sum()) {
    to.string_length_sum = from.binary_statistics().sum();
  }
  if (from.has_date_statistics()) {
    const proto::DateStatistics& dates = from.date_statistics();
    if (dates.has_minimum()) to.date_min = dates.minimum();
    if (dates.has_maximum()) to.date_max = dates.maximum();
  }
  if (from.has_timestamp_statistics()) {
    const proto::TimestampStatistics& times = from.timestamp_statistics();
    if (times.has_minimum_utc()) to.timestamp_min_utc_ms = times.minimum_utc();
    if (times.has_maximum_utc()) to.timestamp_max_utc_ms = times.maximum_utc();
  }
  if (from.has_decimal_statistics()) {
    const proto::DecimalStatistics& decimals = from.decimal_statistics();
    if (decimals.has_minimum()) to.decimal_min = decimals.minimum();
    if (decimals.has_maximum()) to.decimal_max = decimals.maximum();
    if (decimals.has_sum()) to.decimal_sum = decimals.sum();
  }
  if (from.has_bucket_statistics() && from.bucket_statistics().count_size() == 1) {
    to.true_count = from.bucket_statistics().count(0);
  }
  if (from.has_collection_statistics()) {
    const proto::CollectionStatistics& children = from.collection_statistics();
    if (children.has_minimum_children()) to.fewest_children = children.minimum_children();
    if (children.has_maximum_children()) to.most_children = children.maximum_children();
    if (children.has_total_children()) to.all_children = children.total_children();
  }
  if (from.has_bytes_on_disk()) to.bytes_on_disk = from.bytes_on_disk();
  (void)from.SerializeToString(&to.raw);
  return to;
}

struct StripeStatistics::Section {
  void Decode();

  Compression compression;
  uint64_t block_size;
  size_t stripes, columns;
  std::string bytes;
  std::once_flag decoded = {};
  std::vector<std::string_view> of_stripes = {};
};

StripeStatistics::StripeStatistics(std::string_view metadata, const Tail& tail)
    : section_(new Section{tail.compression,
                           tail.block_size,
                           tail.stripes.size(),
                           tail.types.size(),
                           std::string(metadata)}) {}

std::span<const std::string_view> StripeStatistics::parts() const {
  if (section_ == nullptr) return {};
  std::call_once(section_->decoded, &Section::Decode, section_.get());
  return section_->of_stripes;
}

void StripeStatistics::Section::Decode() {
  bytes = DecodeSection(compression, block_size, bytes, DecodedLimit(bytes.size())).value_or("");
  constexpr uint32_t kOfStripes = 1, kOfColumns = 1;  // the fields of Metadata, StripeStatistics
  const auto has_columns = [&](std::string_view stripe) {
    FieldReader fields(stripe);
    FieldReader::Field field;
    size_t found = 0;
    while (true) {
      const absl::StatusOr<bool> more = fields.Next(&field);
      if (!more.ok()) return false;
      if (!*more) return found == columns;
      if (field.number == kOfColumns) ++found;
    }
  };
  FieldReader fields(bytes);
  FieldReader::Field field;
  std::vector<std::string_view> parts;
  while (true) {
    const absl::StatusOr<bool> more = fields.Next(&field);
    if (!more.ok()) return;
    if (!*more) break;
    if (field.number != kOfStripes) continue;
    if (parts.size() == stripes || !field.has_bytes || !has_columns(field.bytes)) return;
    parts.push_back(field.bytes);
  }
  if (parts.size() == stripes) of_stripes = std::move(parts);
}

std::vector<ColumnStatistics> StripeStatistics::Of(size_t stripe) const {
  std::vector<ColumnStatistics> columns;
  if (stripe >= parts().size()) return columns;
  const std::string_view bytes = parts()[stripe];
  size_t memory = MemoryFor(bytes.size());
  const auto statistics = ParseWithin<proto::StripeStatistics>(bytes, &memory);
  if (!statistics.ok()) return columns;
  columns.reserve(static_cast<size_t>(statistics->column_statistics_size()));
  for (const proto::ColumnStatistics& column : statistics->column_statistics())
    columns.push_back(FromProto(column));
  return columns;
}

}  // namespace skep::orc
