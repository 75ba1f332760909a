// Stripes that move from file to file as bytes.

#include <filesystem>
#include <fstream>
#include <functional>
#include <random>

#include <arrow/adapters/orc/adapter.h>
#include <arrow/builder.h>
#include <arrow/io/file.h>
#include <arrow/record_batch.h>
#include <arrow/util/decimal.h>

#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/read/stripe.h"
#include "storage/format/orc/write/writer.h"
#include "storage/format/vocabulary.h"
#include "storage/fs/posix/posix_file_system.h"
#include "tests/storage/format/fixtures.h"
#include "tests/storage/format/insert_events.h"
#include "tests/storage/format/random_rows.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::orc {
namespace {

using ::skep::testing::FileRow;
using ::skep::testing::HasReason;
using ::skep::testing::Inserts;
using ::skep::testing::IsOk;
using ::skep::testing::OpenOrc;
using ::skep::testing::RandomBatch;
using ::skep::testing::ReadRows;
using ::skep::testing::TempDir;
using ::testing::AllOf;
using ::testing::HasSubstr;

std::vector<Column> ParsedColumns(const char* text) { return *ParseColumns(text); }

std::shared_ptr<arrow::RecordBatch> Numbers(int64_t first, int64_t count) {
  arrow::Int64Builder builder;
  for (int64_t i = 0; i < count; ++i) EXPECT_TRUE(builder.Append(first + i).ok());
  return arrow::RecordBatch::Make(
      arrow::schema({arrow::field("n", arrow::int64())}), count, {*builder.Finish()});
}

// One stripe a batch.
void WriteRows(const std::string& path,
               const std::vector<Column>& columns,
               const WriterOptions& options,
               const std::vector<std::shared_ptr<arrow::RecordBatch>>& stripes,
               int64_t first_row_id = 0) {
  fs::PosixFileSystem fs;
  SKEP_ASSERT_OK_AND_ASSIGN(const auto writer, CreateAcidWriter(fs, path, columns, options));
  for (const auto& rows : stripes) {
    ASSERT_THAT(writer->Append(Inserts(rows, first_row_id)), IsOk());
    ASSERT_THAT(writer->EndStripe(), IsOk());
    first_row_id += rows->num_rows();
  }
  ASSERT_THAT(writer->Close(), IsOk());
}

std::unique_ptr<AcidWriter> OpenWriter(const std::string& path,
                                       const std::vector<Column>& columns,
                                       const WriterOptions& options) {
  static auto* const fs = new fs::PosixFileSystem;
  auto writer = CreateAcidWriter(*fs, path, columns, options);
  EXPECT_THAT(writer, IsOk());
  return *std::move(writer);
}

absl::StatusOr<FileSummary> CopyAll(Reader& source, const std::string& path) {
  const auto writer = OpenWriter(path, source.columns(), WriterOptionsLike(source.tail()));
  for (size_t i = 0; i < source.tail().stripes.size(); ++i) {
    if (absl::Status status = writer->CopyStripe(source, i); !status.ok()) return status;
  }
  return writer->Close();
}

std::string StripeBytes(const std::string& path, const Stripe& stripe) {
  return skep::testing::ReadFile(path).substr(stripe.offset, stripe.length());
}

void ExpectSameFileRows(const std::vector<FileRow>& got, const std::vector<FileRow>& want) {
  ASSERT_EQ(got.size(), want.size());
  for (size_t i = 0; i < got.size(); ++i) {
    ASSERT_EQ(got[i].row, want[i].row) << i;
    ASSERT_EQ(std::tuple(got[i].original, got[i].bucket, got[i].row_id, got[i].current),
              std::tuple(want[i].original, want[i].bucket, want[i].row_id, want[i].current))
        << i;
  }
}

// The strongest thing to say: what is copied whole is the file itself, with tail, statistics and
// key index.
TEST(CopyStripe, MakesTheSameFileOfAFileOfOurs) {
  std::mt19937_64 random(11);
  const std::vector<Column> columns = skep::testing::AllKinds();
  for (const Compression compression :
       {Compression::kNone, Compression::kZlib, Compression::kZstd}) {
    SCOPED_TRACE(CompressionName(compression));
    TempDir dir;
    WriterOptions options;
    options.compression = compression;
    options.block_size = 4 << 10;
    options.row_index_stride = 100;
    options.bloom_columns = {columns[3].name};
    WriteRows(dir / "a",
              columns,
              options,
              {RandomBatch(random, columns, 700),
               RandomBatch(random, columns, 1),
               RandomBatch(random, columns, 300)});
    SKEP_ASSERT_OK_AND_ASSIGN(const auto source, OpenOrc(dir / "a"));
    SKEP_ASSERT_OK_AND_ASSIGN(const FileSummary summary, CopyAll(*source, dir / "b"));
    EXPECT_EQ(summary.rows, 1001);
    EXPECT_EQ(summary.stats, (AcidStats{1001, 0, 0}));
    EXPECT_EQ(skep::testing::ReadFile(dir / "b"), skep::testing::ReadFile(dir / "a"));
  }
}

// Stripes of two files around rows that are encoded; the index must hold at other offsets, which
// seeks show, in our reader and in Arrow's.
TEST(CopyStripe, JoinsStripesOfSeveralFilesWithNewRows) {
  TempDir dir;
  const std::vector<Column> columns = ParsedColumns("n bigint");
  WriterOptions options;
  options.row_index_stride = 50;
  WriteRows(dir / "a", columns, options, {Numbers(0, 120), Numbers(120, 80)});
  WriteRows(dir / "b", columns, options, {Numbers(210, 90), Numbers(300, 200)}, 210);
  SKEP_ASSERT_OK_AND_ASSIGN(const auto a, OpenOrc(dir / "a"));
  SKEP_ASSERT_OK_AND_ASSIGN(const auto b, OpenOrc(dir / "b"));
  const auto writer = OpenWriter(dir / "c", columns, options);
  ASSERT_THAT(writer->CopyStripe(*a, 0), IsOk());
  ASSERT_THAT(writer->CopyStripe(*a, 1), IsOk());
  ASSERT_THAT(writer->Append(Inserts(Numbers(200, 10), 200)), IsOk());
  ASSERT_THAT(writer->CopyStripe(*b, 1), IsOk());
  SKEP_ASSERT_OK_AND_ASSIGN(const FileSummary summary, writer->Close());
  EXPECT_EQ(summary.rows, 410);
  EXPECT_EQ(summary.stats, (AcidStats{410, 0, 0}));

  SKEP_ASSERT_OK_AND_ASSIGN(const auto c, OpenOrc(dir / "c"));
  const Tail& tail = c->tail();
  ASSERT_EQ(tail.stripes.size(), 4U);
  EXPECT_EQ(StripeBytes(dir / "c", tail.stripes[0]), StripeBytes(dir / "a", a->tail().stripes[0]));
  EXPECT_EQ(StripeBytes(dir / "c", tail.stripes[1]), StripeBytes(dir / "a", a->tail().stripes[1]));
  EXPECT_EQ(StripeBytes(dir / "c", tail.stripes[3]), StripeBytes(dir / "b", b->tail().stripes[1]));
  SKEP_ASSERT_OK_AND_ASSIGN(const StripeLayout there, ReadStripeLayout(c->file(), tail, 3));
  SKEP_ASSERT_OK_AND_ASSIGN(const StripeLayout here, ReadStripeLayout(b->file(), b->tail(), 1));
  ASSERT_EQ(there.streams.size(), here.streams.size());
  for (size_t i = 0; i < here.streams.size(); ++i) {
    EXPECT_EQ(there.streams[i].offset - tail.stripes[3].offset,
              here.streams[i].offset - b->tail().stripes[1].offset);
    EXPECT_EQ(there.streams[i].length, here.streams[i].length);
  }
  EXPECT_EQ(
      KeyIndexOf(tail),
      (std::vector<AcidKey>{
          {7, 536870912, 119}, {7, 536870912, 199}, {7, 536870912, 209}, {7, 536870912, 499}}));
  EXPECT_EQ(tail.file_statistics[7].values, 410U);
  EXPECT_EQ(tail.file_statistics[7].int_min, 0);
  EXPECT_EQ(tail.file_statistics[7].int_max, 499);
  EXPECT_EQ(tail.file_statistics[7].int_sum, 209 * 210 / 2 + (300 + 499) * 100);

  const auto value_at = [](int64_t row) { return row < 210 ? row : row + 90; };
  for (const RowRange range :
       {RowRange{0, 410}, RowRange{60, 61}, RowRange{199, 211}, {333, 410}}) {
    SKEP_ASSERT_OK_AND_ASSIGN(const auto rows, ReadRows(*c, {.rows = range}));
    ASSERT_EQ(static_cast<int64_t>(rows.size()), range.end - range.begin);
    for (int64_t i = range.begin; i < range.end; ++i) {
      const FileRow& row = rows[static_cast<size_t>(i - range.begin)];
      ASSERT_EQ(row.row["n"], value_at(i));
      ASSERT_EQ(row.row_id, value_at(i));
    }
  }
  const auto file = *arrow::io::ReadableFile::Open(dir / "c");
  const auto arrows =
      *arrow::adapters::orc::ORCFileReader::Open(file, arrow::default_memory_pool());
  EXPECT_EQ(arrows->NumberOfRows(), 410);
  for (const int64_t from : {0, 55, 199, 205, 210, 355, 409}) {
    ASSERT_TRUE(arrows->Seek(from).ok());
    const auto batch = *(*arrows->NextStripeReader(30))->Next();
    const auto& row = static_cast<const arrow::StructArray&>(*batch->column(5));
    for (int64_t i = 0; i < batch->num_rows(); ++i)
      ASSERT_EQ(static_cast<const arrow::Int64Array&>(*row.field(0)).Value(i), value_at(from + i));
  }
}

TEST(CopyStripe, CopiesDeleteEvents) {
  TempDir dir;
  const std::vector<Column> columns = ParsedColumns("s string");
  {
    const auto writer = OpenWriter(dir / "a", columns, {});
    Batch batch;
    batch.length = 2;
    batch.operation = {2, 2};
    batch.original_write_id = {1, 5};
    batch.bucket = {536870912, 536870912};
    batch.row_id = {9, 0};
    batch.current_write_id = {6, 6};
    ASSERT_THAT(writer->Append(batch), IsOk());
    ASSERT_THAT(writer->Close(), IsOk());
  }
  SKEP_ASSERT_OK_AND_ASSIGN(const auto source, OpenOrc(dir / "a"));
  SKEP_ASSERT_OK_AND_ASSIGN(const FileSummary summary, CopyAll(*source, dir / "b"));
  EXPECT_EQ(summary.stats, (AcidStats{0, 0, 2}));
  EXPECT_EQ(skep::testing::ReadFile(dir / "b"), skep::testing::ReadFile(dir / "a"));
}

TEST(CopyStripe, CopiesStripesOfHive) {
  SKEP_REQUIRE_FIXTURES();
  for (const char* name : {"acid/nation-25k-deletes/delta_0000002_0000002_0000/bucket_00000",
                           "hive-written/4.1.0/a-unbucketed/table/delta_0000001_0000001_0000/"
                           "bucket_00000_0"}) {
    SCOPED_TRACE(name);
    TempDir dir;
    SKEP_ASSERT_OK_AND_ASSIGN(const auto source, OpenOrc(skep::testing::Fixture(name)));
    SKEP_ASSERT_OK_AND_ASSIGN(const FileSummary summary, CopyAll(*source, dir / "b"));
    EXPECT_EQ(summary.rows, static_cast<int64_t>(source->tail().rows));
    SKEP_ASSERT_OK_AND_ASSIGN(const auto copy, OpenOrc(dir / "b"));
    SKEP_ASSERT_OK_AND_ASSIGN(const auto before, ReadRows(*source));
    SKEP_ASSERT_OK_AND_ASSIGN(const auto after, ReadRows(*copy));
    ExpectSameFileRows(after, before);
    EXPECT_EQ(KeyIndexOf(copy->tail()), KeyIndexOf(source->tail()));
    EXPECT_EQ(AcidStatsOf(copy->tail()), AcidStatsOf(source->tail()));
    const size_t row = static_cast<size_t>(summary.rows / 2);
    SKEP_ASSERT_OK_AND_ASSIGN(
        const auto one,
        ReadRows(*copy, {.rows = RowRange{summary.rows / 2, summary.rows / 2 + 1}}));
    ASSERT_EQ(one.size(), 1U);
    EXPECT_EQ(one[0].row, before[row].row);
  }
}

// ---- what is refused ----

std::shared_ptr<arrow::RecordBatch> Days(const std::vector<int32_t>& days) {
  arrow::Date32Builder builder;
  EXPECT_TRUE(builder.AppendValues(days).ok());
  return arrow::RecordBatch::Make(arrow::schema({arrow::field("d", arrow::date32())}),
                                  static_cast<int64_t>(days.size()),
                                  {*builder.Finish()});
}

TEST(CopyStripe, RefusesWhatTheFileSaysOtherwiseByName) {
  TempDir dir;
  WriterOptions plain;
  WriteRows(dir / "a", ParsedColumns("n bigint"), plain, {Numbers(5, 10)}, 5);
  SKEP_ASSERT_OK_AND_ASSIGN(const auto source, OpenOrc(dir / "a"));
  const auto with = [&](const auto& change) {
    WriterOptions options = plain;
    change(&options);
    return options;
  };
  struct Case {
    const char* columns;
    WriterOptions options;
    const char* says;
  };
  const Case kCases[] = {
      {"n int", plain, "its schema is struct<operation:int"},
      {"m bigint", plain, "its schema is struct<operation:int"},
      {"n bigint, m int", plain, "its schema is struct<operation:int"},
      {"n bigint",
       with([](WriterOptions* o) { o->compression = Compression::kZstd; }),
       "it is compressed with zlib, not zstd"},
      {"n bigint",
       with([](WriterOptions* o) { o->block_size = 4 << 10; }),
       "its compression blocks have 262144 bytes, more than 4096"},
      {"n bigint",
       with([](WriterOptions* o) { o->row_index_stride = 500; }),
       "it has row groups of 10000 rows, not row groups of 500 rows"},
      {"n bigint",
       with([](WriterOptions* o) { o->row_index_stride = 0; }),
       "it has row groups of 10000 rows, not no row groups"},
  };
  for (const Case& c : kCases) {
    SCOPED_TRACE(c.says);
    const auto writer = OpenWriter(dir / "b", ParsedColumns(c.columns), c.options);
    const absl::Status status = writer->CopyStripe(*source, 0);
    EXPECT_THAT(status, HasReason(ErrorReason::kNotSupported));
    EXPECT_THAT(status.message(),
                AllOf(HasSubstr("stripe 0 of " + (dir / "a") + " cannot be copied into"),
                      HasSubstr(c.says)));
  }
  // A larger block is no reason, and a refusal leaves the file as it was.
  const auto writer = OpenWriter(dir / "b", ParsedColumns("n bigint"), with([](WriterOptions* o) {
                                   o->block_size = 1 << 20;
                                 }));
  EXPECT_THAT(writer->CopyStripe(*source, 1), HasReason(ErrorReason::kNotSupported));
  ASSERT_THAT(writer->CopyStripe(*source, 0), IsOk());
  EXPECT_THAT(writer->CopyStripe(*source, 0), HasReason(ErrorReason::kInternal)) << "a step back";
}

TEST(CopyStripe, RefusesDaysOfAnotherCalendarWhereItMatters) {
  TempDir dir;
  const WriterOptions hybrid = {.calendar = Calendar::kJulianGregorian};
  WriteRows(dir / "new", ParsedColumns("d date"), hybrid, {Days({-141427, 0})});
  WriteRows(dir / "old", ParsedColumns("d date"), hybrid, {Days({-171664, 0})});
  WriterOptions unindexed = hybrid;
  unindexed.row_index_stride = 0;
  WriteRows(dir / "unknown", ParsedColumns("d date"), unindexed, {Days({0})});
  const auto copy = [&](const char* name, uint32_t stride) {
    const auto source = OpenOrc(dir / name);
    return OpenWriter(dir / "b", ParsedColumns("d date"), {.row_index_stride = stride})
        ->CopyStripe(**source, 0);
  };
  EXPECT_THAT(copy("new", 10000), IsOk());
  EXPECT_THAT(copy("old", 10000).message(), HasSubstr("its days are of the hybrid calendar"));
  EXPECT_THAT(copy("unknown", 0).message(), HasSubstr("its days are of the hybrid calendar"));
}

// The file, uncompressed, with what its tail says changed.
void Retell(const std::string& path,
            const std::function<void(proto::Footer*, proto::PostScript*)>& change) {
  std::string bytes = skep::testing::ReadFile(path);
  const auto ps_length = static_cast<uint8_t>(bytes.back());
  proto::PostScript ps;
  ASSERT_TRUE(ps.ParseFromString(bytes.substr(bytes.size() - 1 - ps_length, ps_length)));
  ASSERT_EQ(ps.compression(), 0U);
  const size_t footer_at = bytes.size() - 1 - ps_length - ps.footer_length();
  proto::Footer footer;
  ASSERT_TRUE(footer.ParseFromString(bytes.substr(footer_at, ps.footer_length())));
  change(&footer, &ps);
  footer.clear_skep_body_checksum();
  ps.clear_skep_tail_checksum();
  const std::string new_footer = footer.SerializeAsString();
  ps.set_footer_length(new_footer.size());
  const std::string new_ps = ps.SerializeAsString();
  bytes = bytes.substr(0, footer_at) + new_footer + new_ps + static_cast<char>(new_ps.size());
  std::ofstream(path, std::ios::binary) << bytes;
}

// What a reader forgives the writer of a file it would not forgive us.
TEST(CopyStripe, RefusesFilesOfWritersWhoseFaultsAreKnown) {
  constexpr uint32_t kJava = 0, kCpp = 1, kTrino = 4;
  arrow::Decimal128Builder amounts(arrow::decimal128(10, 2));
  ASSERT_TRUE(amounts.Append(arrow::Decimal128(5)).ok());
  const auto amount = arrow::RecordBatch::Make(
      arrow::schema({arrow::field("a", arrow::decimal128(10, 2))}), 1, {*amounts.Finish()});
  const auto time = [](int64_t micros) {
    arrow::TimestampBuilder builder(arrow::timestamp(arrow::TimeUnit::MICRO),
                                    arrow::default_memory_pool());
    EXPECT_TRUE(builder.Append(micros).ok());
    const auto type = arrow::timestamp(arrow::TimeUnit::MICRO);
    return *format::ToVocabulary(
        *arrow::RecordBatch::Make(arrow::schema({arrow::field("t", type)}), 1, {*builder.Finish()}),
        ParsedColumns("t timestamp"));
  };
  const auto written_by = [](uint32_t writer, uint32_t version) {
    return [=](proto::Footer* footer, proto::PostScript* ps) {
      footer->set_writer(writer);
      ps->set_writer_version(version);
    };
  };
  const auto of_11 = [](proto::Footer*, proto::PostScript* ps) { ps->set_version(1, 11); };
  struct Case {
    const char* columns;
    std::shared_ptr<arrow::RecordBatch> rows;
    std::function<void(proto::Footer*, proto::PostScript*)> change;
    const char* says;  // nullptr: it is copied
    bool bloom = false;
  };
  const Case kCases[] = {
      {"n bigint", Numbers(0, 5), written_by(kJava, 7), nullptr},
      {"n bigint", Numbers(0, 5), written_by(kJava, 6), nullptr},
      {"n bigint", Numbers(0, 5), written_by(kJava, 5), "statistics are those of writer version 5"},
      {"n bigint", Numbers(0, 5), of_11, "it is of an ORC version before 0.12"},
      {"a decimal(10,2)", amount, written_by(kJava, 7), nullptr},
      {"a decimal(10,2)", amount, written_by(kJava, 6), "its bounds of decimals"},
      {"t timestamp", time(5'000'000), written_by(kTrino, 6), nullptr},
      {"t timestamp", time(-5'000'000), written_by(kJava, 7), nullptr},
      {"t timestamp", time(-5'000'000), written_by(kTrino, 6), "instants before 1970 in Trino's"},
      {"n bigint", Numbers(0, 5), written_by(kJava, 7), nullptr, true},
      {"n bigint", Numbers(0, 5), written_by(kCpp, 6), "bloom filters of ORC C++", true},
  };
  for (const Case& c : kCases) {
    SCOPED_TRACE(std::string(c.columns) + " " + (c.says == nullptr ? "copied" : c.says));
    TempDir dir;
    WriterOptions options;
    options.compression = Compression::kNone;
    if (c.bloom) options.bloom_columns = {"n"};
    WriteRows(dir / "a", ParsedColumns(c.columns), options, {c.rows});
    Retell(dir / "a", c.change);
    SKEP_ASSERT_OK_AND_ASSIGN(const auto source, OpenOrc(dir / "a"));
    const absl::Status status =
        OpenWriter(dir / "b", ParsedColumns(c.columns), options)->CopyStripe(*source, 0);
    if (c.says == nullptr) {
      EXPECT_THAT(status, IsOk());
      continue;
    }
    EXPECT_THAT(status, HasReason(ErrorReason::kNotSupported));
    EXPECT_THAT(status.message(), HasSubstr(c.says));
  }
}

TEST(CopyStripe, RefusesRowsThatAreNoEvents) {
  SKEP_REQUIRE_FIXTURES();
  TempDir dir;
  SKEP_ASSERT_OK_AND_ASSIGN(
      const auto plain, OpenOrc(skep::testing::Fixture("orc/apache-orc/TestOrcFile.test1.orc")));
  EXPECT_THAT(OpenWriter(dir / "b", ParsedColumns("n bigint"), {})->CopyStripe(*plain, 0).message(),
              HasSubstr("its rows are not those of an ACID table"));
}

}  // namespace
}  // namespace skep::orc
