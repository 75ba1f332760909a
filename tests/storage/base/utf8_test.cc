#include "storage/base/utf8.h"

#include <string>

#include <gtest/gtest.h>

namespace skep {
namespace {

TEST(AppendUtf8, EncodesBothEndsOfEachLength) {
  std::string text;
  for (const uint32_t code : {0x1, 0x7F, 0x80, 0x7FF, 0x800, 0xFFFF, 0x10000, 0x10FFFF})
    AppendUtf8(code, &text);
  EXPECT_EQ(text, "\x01\x7F\u0080\u07FF\u0800\uFFFF\U00010000\U0010FFFF");
}

}  // namespace
}  // namespace skep
