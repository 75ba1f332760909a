#include <algorithm>
#include <string>
#include <vector>

#include "tests/storage/compact/generated_table.h"

namespace skep::compact {
namespace {

using ::testing::ElementsAre;
using testing::HasReason;

class RebalanceTest : public GeneratedTableTest {
 protected:
  void SetUp() override {
    Write("delta_1_1", Numbered(1, 9));
    Write("delta_2_2", Numbered(2, 3, 5));
    Write("delete_delta_3_3", {{.write_id = 1, .row_id = 4, .current_write_id = 3}});
  }

  absl::StatusOr<CompactionResult> Rebalance(int32_t buckets, const std::string& write_ids) {
    CompactionRequest request = Request(CompactionType::kRebalance, write_ids);
    request.rebalance_buckets = buckets;
    request.threads = 2;
    return RunCompaction(posix_, request);
  }

  std::vector<std::string> Values(const std::string& txns) {
    std::vector<std::string> rows = Rows("3:::", txns);
    for (std::string& row : rows) row.erase(0, row.find('{'));
    std::ranges::sort(rows);
    return rows;
  }

  std::vector<size_t> FileSizes(int32_t buckets) {
    const std::string base = root_ / Rebalance(buckets, "3:::").value().plan.base;
    EXPECT_EQ(Values("9:::"), Values("8:::"));
    std::vector<size_t> sizes;
    for (const std::string& name : NamesIn(base)) {
      if (name[0] != '_') sizes.push_back(FileEvents(posix_, fs::JoinPath(base, name)).size());
    }
    return sizes;
  }
};

TEST_F(RebalanceTest, SpreadsLiveRowsEvenly) {
  EXPECT_THAT(FileSizes(0), ElementsAre(6, 5));
  EXPECT_THAT(FileSizes(1), ElementsAre(11));
  EXPECT_THAT(FileSizes(5), ElementsAre(3, 2, 2, 2, 2));
  EXPECT_EQ(FileSizes(20), std::vector<size_t>(11, 1));
  EXPECT_THAT(FileSizes(3), ElementsAre(4, 4, 3));
  EXPECT_THAT(FileEvents(posix_, root_ / "base_0000003_v0000009/bucket_00002"),
              ElementsAre("0 (3,537001984,8) 3", "0 (3,537001984,9) 3", "0 (3,537001984,10) 3"));
}

TEST_F(RebalanceTest, NeverGivesRowsAnAbortedWriteId) {
  ASSERT_THAT(Rebalance(11, "5:::4,5"), testing::IsOk());
  EXPECT_THAT(FileEvents(posix_, root_ / "base_0000005_v0000009/bucket_00000"),
              ElementsAre("0 (3,536870912,0) 3"));
}

TEST_F(RebalanceTest, RefusesWhileADeleteDeltaWouldStay) {
  Write("delete_delta_5_6", {{.write_id = 1, .current_write_id = 5}});
  EXPECT_THAT(Rebalance(2, "6:4:4:"), HasReason(ErrorReason::kOperationNotAllowed));
  EXPECT_THAT(Rebalance(2, "6:6:6:"), HasReason(ErrorReason::kOperationNotAllowed));
  EXPECT_THAT(Rebalance(2, "6:4:4:5,6"), testing::IsOk());
}

TEST_F(RebalanceTest, RefusesAnImpossibleBucketCount) {
  EXPECT_THAT(Rebalance(-1, "3:::"), HasReason(ErrorReason::kInvalidRequest));
  EXPECT_THAT(Rebalance(4097, "3:::"), HasReason(ErrorReason::kInvalidRequest));
}

}  // namespace
}  // namespace skep::compact
