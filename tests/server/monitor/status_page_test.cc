#include "server/monitor/pages/status_page.h"

#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/monitor/overviews.h"

namespace skep::monitor {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string PageOf(const Overview& overview) { return StatusPage(overview, {}, {}); }

int Occurrences(std::string page, const char* text) {
  return absl::StrReplaceAll({{text, ""}}, &page);
}

TEST(StatusPageTest, TheVerdictFollowsTheGravestFinding) {
  Overview overview = HealthyOverview();
  EXPECT_THAT(PageOf(overview), HasSubstr("<b>Healthy</b>"));
  EXPECT_THAT(PageOf(overview), Not(HasSubstr("Findings")));
  overview.daemon.cleaner = false;
  EXPECT_THAT(
      PageOf(overview),
      HasSubstr("<b>Needs attention</b> <a href=\"#findings\">0 critical problems, 1 warning<"));
  overview.daemon.store_full = true;
  EXPECT_THAT(PageOf(overview),
              HasSubstr("<b>Not healthy</b> <a href=\"#findings\">1 critical problem, 1 warning<"));
}

TEST(StatusPageTest, ThreeLostFilesAreOneCauseAndEachIsToldOnce) {
  Overview overview = HealthyOverview();
  for (const char* partition : {"p=1", "p=2", "p=<b>"}) LoseFile(overview, partition);
  const std::string page = PageOf(overview);
  EXPECT_THAT(page, HasSubstr("1 critical problem, 0 warnings"));
  EXPECT_EQ(Occurrences(page, "<article"), 1);
  EXPECT_EQ(Occurrences(page, "is missing"), 3);
  EXPECT_EQ(Occurrences(page, "<pre>"), 3);
  EXPECT_THAT(page, HasSubstr("<pre>skepctl repair 'sales.orders/p=&lt;b&gt;'</pre>"));
  EXPECT_THAT(page, Not(HasSubstr("p=<b>")));
  EXPECT_EQ(Occurrences(page, "--accept-loss"), 1);
}

TEST(StatusPageTest, ManyFindingsAreFoldedAndShareTheirRemedy) {
  Overview overview = HealthyOverview();
  for (int id = 1; id <= 20; ++id)
    overview.compactions.push_back(CompactionOfOrders(id, "", CompactionState::kInitiated));
  const std::string page = PageOf(overview);
  EXPECT_THAT(page, HasSubstr("<summary>17 more</summary><p>compaction 4 of"));
  EXPECT_EQ(Occurrences(page, "raise compactor.workers"), 1);
  EXPECT_EQ(Occurrences(page, "<pre>skepctl show compactions</pre>"), 1);
}

TEST(StatusPageTest, ARunningCompactionHasABarOnceItsSizeIsKnown) {
  Overview overview = HealthyOverview();
  overview.compactions = {CompactionOfOrders(1, "p=1", CompactionState::kWorking),
                          CompactionOfOrders(2, "p=2", CompactionState::kWorking)};
  overview.compactions[0].bytes = {.total = 2000, .copied = 500, .rewritten = 340};
  const std::string page = PageOf(overview);
  EXPECT_THAT(
      page,
      HasSubstr(R"(value="42"></progress>&nbsp;42%</td><td data-column="Input">2.0 KB</td>)"));
  EXPECT_EQ(Occurrences(page, "<progress"), 1);
}

TEST(StatusPageTest, BarsAreScaledToThePeakAndEndAtTheRightEdge) {
  const std::string page = StatusPage(HealthyOverview(), {}, {.commits = {200, 0, 50}});
  EXPECT_THAT(page, HasSubstr("Commits per minute</figcaption>\n<div><small>200<"));
  EXPECT_THAT(page, HasSubstr("<small>23:00</small> <small>23:30</small> <small>00:00 UTC<"));
  EXPECT_THAT(page, HasSubstr(R"(x="57" y="0" width=".8" height="100"><title>2 min ago: 200<)"));
  EXPECT_THAT(page, HasSubstr(R"(x="59" y="75" width=".8" height="25"><title>0 min ago: 50<)"));
  EXPECT_EQ(Occurrences(page, "<rect"), 2);
}

}  // namespace
}  // namespace skep::monitor
