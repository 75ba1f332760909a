// Statistics of a file merged from those of its stripes, which may be others' (ST-2).

#include <gtest/gtest.h>

#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/statistics.h"
#include "storage/format/orc/write/text_range.h"

namespace skep::orc {
namespace {

// Merged statistics: what one side does not know, both do not.
TEST(MergeStatistics, KeepsNoBoundThatOneSideLacks) {
  const auto of = [](const auto& set) {
    proto::ColumnStatistics statistics;
    statistics.set_number_of_values(2);
    statistics.set_has_null(false);
    set(&statistics);
    return statistics;
  };
  const auto text = of([](proto::ColumnStatistics* s) {
    s->mutable_string_statistics()->set_minimum("b");
    s->mutable_string_statistics()->set_maximum("c");
    s->mutable_string_statistics()->set_sum(2);
  });
  const auto no_text =
      of([](proto::ColumnStatistics* s) { s->mutable_string_statistics()->set_sum(INT64_MAX); });
  const auto number = of([](proto::ColumnStatistics* s) {
    s->mutable_int_statistics()->set_minimum(5);
    s->mutable_int_statistics()->set_maximum(6);
  });
  const auto no_number = of([](proto::ColumnStatistics* s) { s->mutable_int_statistics(); });
  const auto time = of([](proto::ColumnStatistics* s) {
    s->mutable_timestamp_statistics()->set_minimum_utc(5);
    s->mutable_timestamp_statistics()->set_maximum_utc(6);
  });
  const auto local_time = of([](proto::ColumnStatistics* s) {
    s->mutable_timestamp_statistics()->set_minimum(5);
    s->mutable_timestamp_statistics()->set_maximum(6);
  });
  const std::pair<proto::ColumnStatistics, proto::ColumnStatistics> kCases[] = {
      {text, no_text}, {number, no_number}, {time, local_time}};
  for (const auto& [known, unknown] : kCases) {
    SCOPED_TRACE(known.ShortDebugString());
    for (const auto& [a, b] : {std::pair(known, unknown), std::pair(unknown, known)}) {
      proto::ColumnStatistics merged = a;
      Merge(b, &merged);
      EXPECT_EQ(merged.number_of_values(), 4U);
      EXPECT_FALSE(merged.has_string_statistics() || merged.has_int_statistics() ||
                   merged.has_timestamp_statistics())
          << merged.ShortDebugString();
    }
    proto::ColumnStatistics merged = known;
    Merge(known, &merged);
    EXPECT_EQ(FromProto(merged).int_min, FromProto(known).int_min);
    EXPECT_EQ(FromProto(merged).string_max, FromProto(known).string_max);
    EXPECT_EQ(FromProto(merged).timestamp_max_utc_ms, FromProto(known).timestamp_max_utc_ms);
  }
  proto::ColumnStatistics merged = text;
  auto long_text = text;
  long_text.mutable_string_statistics()->set_sum(INT64_MAX);
  Merge(long_text, &merged);
  EXPECT_FALSE(merged.string_statistics().has_sum()) << "it does not wrap";
  EXPECT_EQ(merged.string_statistics().minimum(), "b");
}

// SG-4.
TEST(MergeStatistics, LeavesNoBoundOfTextWithoutTheExtremeThatHive3Reads) {
  proto::ColumnStatistics ours, javas, merged;
  ours.set_number_of_values(2);
  SetTextBounds("caf\xe9", "x", ours.mutable_string_statistics());
  EXPECT_EQ(ours.string_statistics().minimum(), "caf");
  javas.set_number_of_values(2);
  javas.mutable_string_statistics()->set_lower_bound("d");
  javas.mutable_string_statistics()->set_upper_bound("e");
  Merge(javas, &merged);
  EXPECT_EQ(merged.string_statistics().minimum(), "d");
  EXPECT_EQ(merged.string_statistics().maximum(), "e");
  Merge(ours, &merged);
  EXPECT_EQ(merged.string_statistics().minimum(), "caf");
  EXPECT_EQ(merged.string_statistics().lower_bound(), "caf");
  EXPECT_EQ(merged.string_statistics().maximum(), "x");
  EXPECT_FALSE(merged.string_statistics().has_upper_bound());
}

}  // namespace
}  // namespace skep::orc
