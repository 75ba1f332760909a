#pragma once

// The tail of an ORC file (postscript, footer, metadata) as plain values: ours from the first day,
// read and written without a file-format library. No Arrow, no protobuf type in this header.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/hive_type.h"

namespace skep::orc {

inline constexpr std::string_view kMagic = "ORC";
inline constexpr size_t kChunkHeaderBytes = 3;  // see encoding/chunks.h

enum class Compression { kNone = 0, kZlib = 1, kSnappy = 2, kLzo = 3, kLz4 = 4, kZstd = 5 };
std::string_view CompressionName(Compression compression);
absl::StatusOr<Compression> ParseCompression(
    std::string_view text);  // the values of `orc.compress`

enum class Calendar { kUnknown = 0, kJulianGregorian = 1, kProleptic = 2 };

// What is taken for the calendar and the writer's zone where a file does not state them (TY-10,
// TY-13). What a file states always counts: a table holds files of many writers.
struct TimeDefaults {
  Calendar calendar = Calendar::kUnknown;  // unknown: by who wrote the file
  std::string zone;                        // "": UTC
};

// Codes of Tail::writer whose habits a reader must know.
inline constexpr uint32_t kJavaWriter = 0, kCppWriter = 1, kPrestoWriter = 2, kTrinoWriter = 4;

struct Stripe {
  uint64_t offset = 0;
  uint64_t index_length = 0;
  uint64_t data_length = 0;
  uint64_t footer_length = 0;
  uint64_t rows = 0;
  // In a file with Skep's checksums (checksums.h): the length of those that follow the stripe, and
  // the CRC-32C of the stripe's footer and them.
  uint64_t checksums_length = 0;
  uint32_t footer_checksum = 0;
  // It was copied before anything had decoded it, so those checksums may be of damaged bytes.
  bool undecoded = false;
  uint64_t length() const { return index_length + data_length + footer_length; }
};

// One node of the type tree in ORC's preorder numbering; column id = index in Tail::types.
struct TypeNode {
  HiveType type;  // children empty: see `subtypes`
  std::vector<uint32_t> subtypes;
  std::vector<std::string> field_names;
};

// Statistics of one column, file-wide or per stripe, as far as the writer gave them. Bounds of
// strings may be truncated (`*_truncated`). Nothing here is to be believed where
// Tail::StatisticsTrusted() is false (M-4).
struct ColumnStatistics {
  std::optional<uint64_t> values;  // without nulls
  bool has_null = true;
  std::optional<int64_t> int_min, int_max, int_sum;
  std::optional<double> double_min, double_max, double_sum;
  std::optional<std::string> string_min, string_max;
  bool string_min_truncated = false, string_max_truncated = false;
  std::optional<int64_t> string_length_sum;
  std::optional<int32_t> date_min, date_max;
  std::optional<int64_t> timestamp_min_utc_ms, timestamp_max_utc_ms;
  std::optional<std::string> decimal_min, decimal_max, decimal_sum;
  std::optional<uint64_t> true_count;
  std::optional<uint64_t> fewest_children, most_children, all_children;  // of lists and maps
  std::optional<uint64_t> bytes_on_disk;                                 // of its data streams
  std::string raw;  // the serialised message as found: copied where statistics are carried over
};

struct Tail;

// Statistics of the stripes. They stay as the file has them until somebody asks: spelt out, those
// of many stripes and columns take more memory than all else that is known of a file. Immutable.
class StripeStatistics {
 public:
  StripeStatistics() = default;  // of a file without any
  // `metadata` is the section as stored. Nothing is there where it does not fit the stripes and
  // columns: statistics help to skip, and damage to them means that there are none.
  StripeStatistics(std::string_view metadata, const Tail& tail);

  bool empty() const { return parts().empty(); }
  // By column id; empty where the stripe has none.
  std::vector<ColumnStatistics> Of(size_t stripe) const;

 private:
  struct Section;

  // By stripe. The first call decompresses them.
  std::span<const std::string_view> parts() const;

  std::shared_ptr<Section> section_;
};

struct Tail {
  uint64_t file_length = 0;  // as looked at: logical length
  uint64_t content_length = 0;
  uint64_t rows = 0;
  std::optional<uint32_t> row_index_stride;
  Compression compression = Compression::kNone;
  uint64_t block_size = 0;
  std::vector<uint32_t> version;  // e.g. {0, 12}
  uint32_t writer = 0;            // 0 ORC Java, 1 ORC C++, 2 Presto, 4 Trino, 5 CUDF, …
  uint32_t writer_version = 0;
  std::string software_version;
  Calendar calendar = Calendar::kUnknown;
  bool encrypted = false;
  // Only in a file with Skep's checksums: the CRC-32C that its `file_length` bytes should have.
  std::optional<uint32_t> checksum;
  std::vector<Stripe> stripes;
  std::vector<TypeNode> types;
  HiveType root;  // the tree of `types` as a HiveType
  std::map<std::string, std::string> user_metadata;
  std::vector<ColumnStatistics> file_statistics;  // by column id; may be empty
  StripeStatistics stripe_statistics;
  TimeDefaults time_defaults;  // not of the file: of who opened it

  bool StatisticsTrusted() const { return row_index_stride.value_or(0) > 0; }
  // TY-10: without the field and without a default, Java files with writer version ≤ 6 are hybrid,
  // all others proleptic.
  Calendar CalendarUnder(const TimeDefaults& defaults) const;
  Calendar EffectiveCalendar() const { return CalendarUnder(time_defaults); }
  // Whether rows with these statistics (of the file or a stripe, by column id) may hold a day
  // before 1582-10-15: they say so, or say nothing that can be trusted.
  bool CalendarMatters(const std::vector<ColumnStatistics>& statistics) const;
  // TY-18: every fraction made a second before 1970 be cut toward zero, not only a millisecond.
  bool CutsEveryFraction() const { return writer == kPrestoWriter || writer == kTrinoWriter; }
};

// Reads the tail of the first `length` bytes of `file` (the whole file, or a streaming file's
// logical length). Every length and count is checked against the file before it is believed.
// Errors: kCorruptFile with path and offset; kNotSupported (encrypted columns) by name.
absl::StatusOr<Tail> ReadTail(const fs::RandomAccessFile& file, int64_t length);
// The same for those who look at a damaged file: on an error `tail`, empty before, holds what could
// be read of it, and nothing of that was checked against what could not.
absl::Status ReadTailAsFar(const fs::RandomAccessFile& file, int64_t length, Tail* tail);

// Whether the file begins with "ORC".
absl::StatusOr<bool> StartsWithMagic(const fs::RandomAccessFile& file);

// ---- Hive's ACID metadata in user_metadata ----

struct AcidKey {
  int64_t original_write_id = 0;
  int32_t bucket = 0;  // bucket property, compared as a signed number
  int64_t row_id = 0;
  friend auto operator<=>(const AcidKey&, const AcidKey&) = default;
};

struct AcidStats {
  int64_t inserts = 0, updates = 0, deletes = 0;
  friend bool operator==(const AcidStats&, const AcidStats&) = default;
};

// nullopt where the entry is absent or (M-3) does not fit the stripes.
std::optional<std::vector<AcidKey>> KeyIndexOf(const Tail& tail);
std::optional<AcidStats> AcidStatsOf(const Tail& tail);
std::string FormatKeyIndex(const std::vector<AcidKey>& last_key_of_stripe);
std::string FormatAcidStats(const AcidStats& stats);

// True iff the root is a struct of exactly the six ACID fields in order, any case (RW-2).
bool HasAcidSchema(const Tail& tail);

}  // namespace skep::orc
