// Seeded histories in the first layout, compared with a map, also when the changes do not fit into
// memory at once.

#include <map>
#include <random>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/table/scan.h"
#include "tests/storage/table/acid_files.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::testing {
namespace {

TEST(RowVersions, GiveTheNewestValidEventWhateverTheMemory) {
  constexpr int64_t kAborted = 7;
  std::mt19937 random(1);
  TestTable table;
  std::map<int64_t, int32_t> rows;  // by row id
  std::vector<Event> events;
  for (int32_t row = 0; row < 60; ++row) {
    events.push_back({table::kInsertOperation, 1, 0, row, 1, row});
    rows[row] = row;
  }
  table.AcidFile("base_0000001/bucket_00000", events);
  for (int32_t txn = 2; txn <= 9; ++txn) {
    for (int32_t statement = 0; statement < 2; ++statement) {
      events.clear();
      for (const auto& [row, value] : std::map(rows)) {
        if (random() % 3 != 0) continue;
        Event& event = events.emplace_back(Event{table::kDeleteOperation, 1, 0, row, txn});
        if (random() % 8 != 0) {
          event.operation = table::kUpdateOperation;
          event.id = txn * 100 + statement;
        }
        if (txn == kAborted) continue;
        if (event.id) rows[row] = *event.id;
        if (!event.id) rows.erase(row);
      }
      table.AcidFile(fmt::format("delta_{0:07}_{0:07}_{1:04}/bucket_00000", txn, statement),
                     events);
    }
  }
  std::vector<std::string> expected;
  for (const auto& [row, value] : rows) expected.push_back(fmt::format("1/0/{}={}", row, value));
  for (const int64_t memory : {1, 500, 2000, 1 << 20}) {
    SCOPED_TRACE(memory);
    SKEP_ASSERT_OK_AND_ASSIGN(
        const auto found,
        table.Rows(fmt::format("9:::{}", kAborted), "1000:::", {.delete_memory = memory}));
    EXPECT_THAT(found, ::testing::UnorderedElementsAreArray(expected));
  }
}

}  // namespace
}  // namespace skep::testing
