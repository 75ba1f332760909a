#include "storage/model/remedy.h"

#include <gtest/gtest.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep {
namespace {

TEST(RemedyTest, QuotesOnlyWhatAShellWouldChange) {
  EXPECT_EQ(RepairCommand({"d", "t"}, "day=2024-01-31/h=%3A"),
            "skepctl repair d.t/day=2024-01-31/h=%3A");
  EXPECT_EQ(RepairCommand({"d", "t"}, "p=a b;$c"), "skepctl repair 'd.t/p=a b;$c'");
  EXPECT_EQ(ShellWord("it's"), R"('it'\''s')");
  EXPECT_EQ(ShellWord(""), "''");
}

TEST(RemedyTest, TheFirstRemedyStays) {
  const absl::Status error = WithRemedy(MakeError(ErrorReason::kCorruptFile, "f is bad"), "one");
  EXPECT_EQ(WithRemedy(error, "two"), error);
  EXPECT_EQ(MessageOf(error), "f is bad; run `one`");
  EXPECT_EQ(RemedyOf(Annotate(error, "reading")), "one");
  EXPECT_TRUE(WithRemedy(absl::OkStatus(), "one").ok());
}

}  // namespace
}  // namespace skep
