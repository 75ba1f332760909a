#include "storage/table/scan_cache.h"

#include <string>

#include <gtest/gtest.h>

namespace skep::table {
namespace {

TEST(ScanCache, ServesFewerColumnsButNoOtherPredicate) {
  ScanCache cache(1000);
  cache.Insert({.piece = "whole", .columns = {"a", "b"}}, {}, 10);
  cache.Insert({.piece = "part", .predicate = "(x)", .columns = {"a"}}, {}, 10);
  EXPECT_NE(cache.Find({.piece = "whole", .predicate = "(y)", .columns = {"b"}}), nullptr);
  EXPECT_EQ(cache.Find({.piece = "whole", .columns = {"b", "c"}}), nullptr);
  EXPECT_NE(cache.Find({.piece = "part", .predicate = "(x)", .columns = {"a"}}), nullptr);
  EXPECT_EQ(cache.Find({.piece = "part", .predicate = "(y)", .columns = {"a"}}), nullptr);
  EXPECT_EQ(cache.Find({.piece = "part", .columns = {"a"}}), nullptr);
}

TEST(ScanCache, KeepsPartOfATableThatIsLarger) {
  constexpr int64_t kPieceBytes = 1000;
  ScanCache cache(4500, ScanCache::Admission::kRepeated);
  const auto hits_of_scan = [&](const std::string& table, int pieces) {
    const int64_t before = cache.stats().hits;
    for (int piece = 0; piece < pieces; ++piece) {
      const ScanCache::Key key{.piece = table + std::to_string(piece)};
      if (cache.Find(key) != nullptr) continue;
      cache.Admits(key) ? cache.Insert(key, {}, kPieceBytes) : cache.NoteRead(key, kPieceBytes);
    }
    EXPECT_LE(cache.stats().bytes, cache.capacity());
    return cache.stats().hits - before;
  };
  for (const int hits : {0, 0, 4, 4}) EXPECT_EQ(hits_of_scan("large", 10), hits);
  for (const int hits : {0, 0, 3}) EXPECT_EQ(hits_of_scan("small", 3), hits);
}

}  // namespace
}  // namespace skep::table
