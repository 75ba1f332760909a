// What reading and writing the ACID rows holds beside the batches, counted by allocations. Usage:
// orc_memory_bench [ROWS].

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "storage/format/orc/tail.h"
#include "storage/format/orc/write/writer.h"
#include "tests/bench/orc/event_batches.h"
#include "tests/bench/orc/our_codec.h"
#include "tests/bench/rpc/figure.h"
#include "tests/storage/format/counted_memory.h"

namespace skep::bench {
namespace {

constexpr double kMiB = 1 << 20;

bool Report(const std::string& work, const skep::testing::MemorySince& since, double most) {
  Figure figure{
      .name = work + ", MiB", .bound = Figure::Bound::kAtMost, .floor = most, .goal = most};
  figure.values.push_back(static_cast<double>(since.Most()) / kMiB);
  Print(figure);
  return figure.holds();
}

bool Run(int64_t rows) {
  skep::testing::CountArrowsBuffers();
  const std::vector<orc::Batch> batches = EventBatches(rows, 65536);
  const double stripe = static_cast<double>(orc::WriterOptions().stripe_size) / kMiB;
  bool holds = true;
  for (const orc::Compression codec : {orc::Compression::kZlib,
                                       orc::Compression::kZstd,
                                       orc::Compression::kSnappy,
                                       orc::Compression::kNone}) {
    const std::string name(orc::CompressionName(codec));
    CountingFs fs;
    WriteByUs(batches, codec, &fs);  // the file's own memory is there from now on
    {
      const skep::testing::MemorySince since;
      WriteByUs(batches, codec, &fs);
      holds &= Report("write " + name, since, stripe + 32);
    }
    const skep::testing::MemorySince since;
    ReadByUs(fs.bytes(), {});
    holds &= Report("read " + name, since, 32);
  }
  return holds;
}

}  // namespace
}  // namespace skep::bench

int main(int argc, char** argv) {
  const int64_t rows = argc > 1 ? std::atoll(argv[1]) : 1'000'000;
  if (rows < 1) {
    std::fprintf(stderr, "usage: orc_memory_bench [ROWS]\n");
    return 2;
  }
  return skep::bench::Run(rows) ? 0 : 1;
}
