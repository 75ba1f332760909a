#include <filesystem>

#include <arrow/builder.h>
#include <arrow/record_batch.h>

#include "storage/format/orc/write/writer.h"
#include "storage/fs/posix/posix_file_system.h"
#include "tests/storage/format/fixtures.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::orc {
namespace {

using ::skep::testing::HasReason;
using ::skep::testing::IsOk;
using ::skep::testing::OpenOrc;
using ::skep::testing::TempDir;

const std::vector<Column>& Columns() {
  static const auto* const kColumns = new std::vector<Column>(*ParseColumns("s string"));
  return *kColumns;
}

Batch TextInserts(int64_t write_id, const std::vector<std::string>& texts) {
  arrow::StringBuilder builder;
  EXPECT_TRUE(builder.AppendValues(texts).ok());
  Batch batch;
  batch.length = static_cast<int64_t>(texts.size());
  batch.operation.assign(texts.size(), 0);
  batch.original_write_id.assign(texts.size(), write_id);
  batch.bucket.assign(texts.size(), 536870912);
  batch.current_write_id.assign(texts.size(), write_id);
  for (size_t i = 0; i < texts.size(); ++i) batch.row_id.push_back(static_cast<int64_t>(i));
  batch.rows = arrow::RecordBatch::Make(
      arrow::schema({arrow::field("s", arrow::utf8())}), batch.length, {*builder.Finish()});
  return batch;
}

// The lengths of a side file (H-9).
std::vector<int64_t> Lengths(const std::string& path) {
  const std::string bytes = skep::testing::ReadFile(path);
  std::vector<int64_t> out;
  for (size_t at = 0; at + 8 <= bytes.size(); at += 8) {
    uint64_t value = 0;
    for (size_t i = 0; i < 8; ++i) value = value << 8 | static_cast<uint8_t>(bytes[at + i]);
    out.push_back(static_cast<int64_t>(value));
  }
  return out;
}

struct Files {
  TempDir dir;
  std::string data = dir / "bucket_00000";
  std::string side = dir / "bucket_00000_flush_length";
};

TEST(StreamingAcidWriter, IsReadableAtEveryFlushedLength) {
  Files files;
  fs::PosixFileSystem fs;
  WriterOptions options;
  options.row_index_stride = 0;
  SKEP_ASSERT_OK_AND_ASSIGN(
      const auto writer, CreateStreamingAcidWriter(fs, files.data, files.side, Columns(), options));
  EXPECT_EQ(Lengths(files.side), std::vector<int64_t>{0});
  ASSERT_THAT(writer->Append(TextInserts(1, {"a", "b"})), IsOk());
  SKEP_ASSERT_OK_AND_ASSIGN(const int64_t first, writer->Flush());
  SKEP_ASSERT_OK_AND_ASSIGN(const int64_t again, writer->Flush());
  EXPECT_EQ(again, first);
  ASSERT_THAT(writer->Append(TextInserts(2, {"c", "d", "e"})), IsOk());
  SKEP_ASSERT_OK_AND_ASSIGN(const int64_t second, writer->Flush());
  EXPECT_EQ(Lengths(files.side), (std::vector<int64_t>{0, first, second}));
  ASSERT_THAT(writer->Append(TextInserts(3, {"f"})), IsOk());
  SKEP_ASSERT_OK_AND_ASSIGN(const FileSummary summary, writer->Close());
  EXPECT_FALSE(std::filesystem::exists(files.side));
  EXPECT_EQ(summary.rows, 6);

  struct Prefix {
    int64_t length;
    size_t rows;
    std::vector<AcidKey> keys;
    AcidStats stats;
  };
  const Prefix kPrefixes[] = {
      {first, 2, {{1, 536870912, 1}}, {2, 0, 0}},
      {second, 5, {{1, 536870912, 1}, {2, 536870912, 2}}, {5, 0, 0}},
      {summary.bytes, 6, {{1, 536870912, 1}, {2, 536870912, 2}, {3, 536870912, 0}}, {6, 0, 0}}};
  for (const Prefix& prefix : kPrefixes) {
    SCOPED_TRACE(prefix.length);
    SKEP_ASSERT_OK_AND_ASSIGN(const auto reader,
                              OpenOrc(files.data, {.logical_length = prefix.length}));
    EXPECT_EQ(KeyIndexOf(reader->tail()), prefix.keys);
    EXPECT_EQ(AcidStatsOf(reader->tail()), prefix.stats);
    SKEP_ASSERT_OK_AND_ASSIGN(const auto rows, skep::testing::ReadRows(*reader));
    ASSERT_EQ(rows.size(), prefix.rows);
    for (size_t i = 0; i < rows.size(); ++i)
      EXPECT_EQ(rows[i].row["s"], std::string(1, static_cast<char>('a' + i)));
  }
}

TEST(StreamingAcidWriter, LeavesWhatWasFlushed) {
  Files files;
  fs::PosixFileSystem fs;
  int64_t flushed = 0;
  {
    SKEP_ASSERT_OK_AND_ASSIGN(const auto writer,
                              CreateStreamingAcidWriter(fs, files.data, files.side, Columns(), {}));
    ASSERT_THAT(writer->Append(TextInserts(1, {"a"})), IsOk());
    SKEP_ASSERT_OK_AND_ASSIGN(flushed, writer->Flush());
    ASSERT_THAT(writer->Append(TextInserts(2, {"lost"})), IsOk());
    ASSERT_THAT(writer->EndStripe(), IsOk());
  }
  EXPECT_EQ(Lengths(files.side).back(), flushed);
  SKEP_ASSERT_OK_AND_ASSIGN(const auto reader, OpenOrc(files.data, {.logical_length = flushed}));
  SKEP_ASSERT_OK_AND_ASSIGN(const auto rows, skep::testing::ReadRows(*reader));
  ASSERT_EQ(rows.size(), 1U);
  EXPECT_EQ(rows[0].row["s"], "a");
}

TEST(StreamingAcidWriter, LeavesNothingWithoutAFlush) {
  Files files;
  fs::PosixFileSystem fs;
  {
    SKEP_ASSERT_OK_AND_ASSIGN(const auto writer,
                              CreateStreamingAcidWriter(fs, files.data, files.side, Columns(), {}));
    ASSERT_THAT(writer->Append(TextInserts(1, {"a"})), IsOk());
    EXPECT_THAT(CreateStreamingAcidWriter(fs, files.data, files.side, Columns(), {}).status(),
                HasReason(ErrorReason::kAlreadyExists));
  }
  EXPECT_FALSE(std::filesystem::exists(files.data));
  EXPECT_FALSE(std::filesystem::exists(files.side));
}

}  // namespace
}  // namespace skep::orc
