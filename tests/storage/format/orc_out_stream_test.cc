#include <random>
#include <string>

#include <gtest/gtest.h>

#include "storage/format/orc/encoding/chunks.h"
#include "storage/format/orc/encoding/out_stream.h"

namespace skep::orc {
namespace {

TEST(OutStream, CompressesAgainAfterRandomBlocks) {
  constexpr size_t kBlockBytes = 64 << 10;
  std::mt19937 random(1);
  std::string bytes(6 * kBlockBytes, 'a');
  for (size_t i = 0; i < 3 * kBlockBytes; ++i) bytes[i] = static_cast<char>(random());
  BlockCompressor compressor(Compression::kZlib);
  OutStream stream(&compressor, kBlockBytes);
  stream.Append(bytes);
  ASSERT_TRUE(stream.Finish().ok());
  EXPECT_LT(stream.length(), 3 * kBlockBytes + 1000);
  EXPECT_TRUE(
      DecodeSection(Compression::kZlib, kBlockBytes, stream.ToString(), bytes.size()).value() ==
      bytes);
}

}  // namespace
}  // namespace skep::orc
