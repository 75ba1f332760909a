#include "storage/fs/read_ahead.h"

#include <atomic>
#include <random>

#include <gtest/gtest.h>

namespace skep::fs {
namespace {

constexpr int64_t kMiB = 1 << 20;

class CountedFile final : public RandomAccessFile {
 public:
  CountedFile() {
    std::minstd_rand dice;  // NOLINT(bugprone-random-generator-seed): the same bytes in each run
    for (int i = 0; i < 100'003; ++i) bytes += static_cast<char>(dice());
    while (size() < 48 * kMiB) bytes += bytes;
  }

  int64_t size() const override { return std::ssize(bytes); }
  const std::string& path() const override { return name; }
  absl::Status ReadAt(int64_t offset, int64_t length, void* out) const override {
    ++requests;
    bytes.copy(static_cast<char*>(out), length, offset);
    return status;
  }

  bool IsReadBy(const RandomAccessFile& view, int64_t offset, int64_t length) const {
    std::string read(length, 0);
    return view.ReadAt(offset, length, read.data()).ok() && read == bytes.substr(offset, length);
  }

  std::string name = "s3://bucket/file";
  std::string bytes;
  absl::Status status;
  mutable std::atomic<int> requests = 0;
};

TEST(ReadAhead, FetchesNeighboursTogether) {
  const CountedFile file;
  const auto view = ReadAhead(file, {{9000, 9500}, {0, 100}, {50, 70}, {5 * kMiB, 6 * kMiB}});
  for (const int64_t offset : {int64_t{9000}, int64_t{0}, 5 * kMiB})
    EXPECT_TRUE(file.IsReadBy(*view, offset, 100));
  EXPECT_EQ(file.requests, 2);
}

TEST(ReadAhead, FetchesLongRangesOnceAndInParts) {
  const CountedFile file;
  const std::vector<ByteRange> ranges = {{0, 24 * kMiB}, {24 * kMiB, 48 * kMiB}};
  ReadAhead(file, ranges);
  EXPECT_EQ(file.requests.exchange(0), 16);
  const auto view = ReadAhead(file, ranges);
  for (int64_t at = 0; at < 24 * kMiB; at += 3 * kMiB / 8) {
    for (const ByteRange& range : ranges)
      ASSERT_TRUE(file.IsReadBy(*view, range.begin + at, 3 * kMiB / 8));
  }
  EXPECT_EQ(file.requests, 24);
}

TEST(ReadAhead, ServesAnyRead) {
  const CountedFile file;
  for (int seed = 0; seed < 5; ++seed) {
    std::mt19937 dice(seed);
    const auto random_range = [&] {
      const auto begin = static_cast<int64_t>(dice() % (40 * kMiB));
      return ByteRange{begin, begin + static_cast<int64_t>(dice() % (6 * kMiB) >> dice() % 8)};
    };
    std::vector<ByteRange> ranges(40);
    std::ranges::generate(ranges, random_range);
    const auto view = ReadAhead(file, ranges);
    for (int i = 0; i < 60; ++i) {
      const ByteRange range = random_range();
      ASSERT_TRUE(file.IsReadBy(*view, range.begin, range.end - range.begin)) << seed;
    }
  }
}

TEST(ReadAhead, ReportsTheErrorOfAFetch) {
  CountedFile file;
  file.status = absl::UnavailableError("no answer");
  char byte = 0;
  EXPECT_EQ(ReadAhead(file, {{0, 100}})->ReadAt(5, 1, &byte), file.status);
}

}  // namespace
}  // namespace skep::fs
