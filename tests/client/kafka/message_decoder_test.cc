#include "client/kafka/decode/message_decoder.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <arrow/record_batch.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/kafka/keyed_changes.h"
#include "storage/base/status_macros.h"
#include "storage/format/vocabulary.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::kafka {
namespace {

using ::testing::ElementsAre;
using testing::HasMessage;
using ::testing::HasSubstr;
using testing::IsOk;
using KeysAndValues = std::vector<std::pair<Payload, Payload>>;

constexpr Payload kUnset;

class KafkaMessages : public ::testing::Test {
 protected:
  KafkaMessages() { options_.input.format = ingest::InputFormat::kJsonLines; }

  void AddColumn(const std::string& name, TypeKind kind) {
    table_.columns.push_back({name, {kind}});
    ++table_.data_columns;
  }
  void MergeOnId() { options_.merge.emplace().on = {"id"}; }

  // The messages are in partition 3, and their offsets run on from call to call.
  absl::StatusOr<Changes> Decode(const KeysAndValues& contents) {
    std::vector<Message> messages;
    for (const auto& [key, value] : contents)
      messages.push_back({{3, next_offset_++}, 1'500, key, value});
    SKEP_ASSIGN_OR_RETURN(const auto decoder, MessageDecoder::Make(options_, table_, registry_));
    return decoder->Decode(messages);
  }

  // "id=1 v=null; id=2 v=null", with the columns that the batch has in the table's order.
  std::string Show(const format::BatchPtr& batch) const {
    std::vector<std::string> rows;
    for (int64_t row = 0; batch != nullptr && row < batch->num_rows(); ++row) {
      std::vector<std::string> cells;
      for (const Column& column : table_.columns) {
        if (const auto values = batch->GetColumnByName(column.name))
          format::AppendJson(*values, row, column.type, &cells.emplace_back(column.name + "="));
      }
      rows.push_back(JoinText(cells, " "));
    }
    return JoinText(rows, "; ");
  }

  std::string Rows(const KeysAndValues& contents) {
    const absl::StatusOr<Changes> changes = Decode(contents);
    return changes.ok() ? Show(changes->rows) : changes.status().ToString();
  }

  void ExpectBadData(const KeysAndValues& contents, const std::string& message) {
    const absl::Status status = Decode(contents).status();
    EXPECT_TRUE(IsBadData(status)) << status;
    EXPECT_THAT(status, HasMessage(HasSubstr(message)));
  }

  // Such an error must stop the ingest, and not send every message to the reject table.
  void ExpectSetupError(const std::string& message) {
    const absl::Status status = Decode({}).status();
    EXPECT_FALSE(IsBadData(status));
    EXPECT_THAT(status, HasMessage(HasSubstr(message)));
  }

  absl::StatusOr<std::vector<Changes>> LastOfEachKey(const std::vector<KeysAndValues>& polls) {
    MergeOnId();
    std::vector<Changes> batches;
    for (const KeysAndValues& poll : polls) {
      SKEP_ASSIGN_OR_RETURN(batches.emplace_back(), Decode(poll));
    }
    SKEP_RETURN_IF_ERROR(KeepLastOfEachKey(table_.columns, {"id"}, batches));
    return batches;
  }

  TopicOptions options_;
  ingest::Target table_{{{"id", {TypeKind::kInt}}, {"v", {TypeKind::kString}}}, 2};
  SchemaRegistry registry_{options_.config};
  int64_t next_offset_ = 0;
};

TEST_F(KafkaMessages, JsonFieldsAreMatchedByName) {
  EXPECT_EQ(Rows({{kUnset, R"({"v": "a", "ID": 1})"}, {kUnset, R"({"id": 2})"}}),
            R"(id=1 v="a"; id=2 v=null)");
}

TEST_F(KafkaMessages, BadJsonValuesAreBadData) {
  ExpectBadData({{kUnset, R"({"id": 1)"}}, "check --format");
  ExpectBadData({{kUnset, "[1]"}}, "is not a JSON object");
  ExpectBadData({{kUnset, R"({"id": "one"})"}}, "`id`");
  ExpectBadData({{kUnset, R"({"id": 3000000000})"}}, "`id`");
  ExpectBadData({{kUnset, R"({"other": 1})"}}, "other");
  ExpectBadData({{kUnset, std::string_view("\0\0\0\0\1\2a", 7)}}, "give --schema-registry");
}

TEST_F(KafkaMessages, ACsvValueIsExactlyOneRow) {
  options_.input.format = ingest::InputFormat::kCsv;
  EXPECT_EQ(Rows({{kUnset, "1,a\r\n"}, {kUnset, R"(2,"b,c")"}}), R"(id=1 v="a"; id=2 v="b,c")");
  EXPECT_EQ(Rows({{kUnset, "1,\"a\nb\""}}), R"(id=1 v="a\nb")");
  ExpectBadData({{kUnset, "1,a\n2,b"}}, "is not exactly one row");
  ExpectBadData({{kUnset, "1"}}, "1 field where the table needs 2");
}

TEST_F(KafkaMessages, AColumnWithADefaultIsLeftOutOnlyIfAllValuesLackIt) {
  table_.defaulted = {1};
  EXPECT_EQ(Rows({{kUnset, R"({"id": 1})"}}), "id=1");
  EXPECT_EQ(Rows({{kUnset, R"({"id": 1, "v": null})"}}), "id=1 v=null");
  ExpectBadData({{kUnset, R"({"id": 1})"}, {kUnset, R"({"id": 2, "v": "b"})"}}, "differ");
}

TEST_F(KafkaMessages, MetadataFillsItsColumns) {
  AddColumn("p", TypeKind::kInt);
  AddColumn("o", TypeKind::kBigint);
  AddColumn("t", TypeKind::kTimestamp);
  options_.columns = {.key = "v", .partition = "p", .offset = "o", .time = "T"};
  next_offset_ = 40;
  EXPECT_EQ(Rows({{"k", R"({"id": 1})"}}), R"(id=1 v="k" p=3 o=40 t="1970-01-01 00:00:01.5")");
  ExpectBadData({{"k", R"({"id": 1, "o": 2})"}}, "whose column an option fills");
}

TEST_F(KafkaMessages, OptionsThatDoNotFitTheTableAreSetupErrors) {
  options_.columns = {.offset = "absent"};
  ExpectSetupError("--offset-column: the table has no column `absent`");
  options_.columns = {.offset = "id"};
  ExpectSetupError("`id` is int, not bigint");
  options_.columns = {.key = "id", .partition = "id"};
  ExpectSetupError("another option fills `id`");
  options_.columns = {.key = "v", .partition = "id"};
  ExpectSetupError("no column left for the value");
}

TEST_F(KafkaMessages, ATombstoneNeedsAMergeOrPermissionToIgnoreIt) {
  ExpectBadData({{"1", kUnset}}, "--ignore-tombstones");
  options_.ignore_tombstones = true;
  SKEP_ASSERT_OK_AND_ASSIGN(const Changes changes, Decode({{"1", kUnset}, {"2", R"({"id": 2})"}}));
  EXPECT_EQ(Show(changes.rows), "id=2 v=null");
  EXPECT_THAT(changes.ids, ElementsAre(MessageId{3, 2}));  // the first call took offset 0
}

TEST_F(KafkaMessages, MergeKeysComeInSeveralFormats) {
  MergeOnId();
  EXPECT_EQ(Rows({{"7", R"({"v": "a"})"}}), R"(id=7 v="a")");
  EXPECT_EQ(Rows({{R"({"id": 7})", R"({"v": "a"})"}}), R"(id=7 v="a")");
  options_.key_format = KeyFormat::kInteger;
  EXPECT_EQ(Rows({{"\xff\xff\xff\xfe", R"({"v": "a"})"}}), R"(id=-2 v="a")");
  options_.key_format = KeyFormat::kNone;
  SKEP_ASSERT_OK_AND_ASSIGN(const Changes changes, Decode({{"anything", R"({"id": 7})"}}));
  EXPECT_EQ(Show(changes.keys), "id=7");
}

TEST_F(KafkaMessages, AMergeKeyMustIdentifyTheRow) {
  MergeOnId();
  ExpectBadData({{"7", R"({"id": 8})"}}, "the key has 7 and the value 8");
  ExpectBadData({{R"({"id": 7, "region": 1})", "{}"}}, "add that to --merge-on");
  ExpectBadData({{kUnset, kUnset}}, "no key that says which row to delete");
  ExpectBadData({{kUnset, R"({"v": "a"})"}}, "cannot be null");
}

TEST_F(KafkaMessages, TheBinaryKeyOfADeleteEventNeedsASchemaOrAnEncoding) {
  AddColumn("raw", TypeKind::kBinary);
  options_.merge.emplace().on = {"raw"};
  const KeysAndValues event = {{R"({"raw": "AP8A"})", R"({"op": "d", "before": {"raw": "AP8A"}})"}};
  ExpectBadData(event, "\"AP8A\" may be encoded");
  ExpectBadData({{R"({"raw": "AP8"})", event[0].second}}, "give --encoded-as raw=base64");
  options_.encoded_as = {"raw=base64"};
  const absl::StatusOr<Changes> changes = Decode(event);
  ASSERT_THAT(changes, IsOk());
  EXPECT_EQ(Show(changes->keys), R"(raw="base64:AP8A")");
}

TEST_F(KafkaMessages, OnlyTheLastMessageOfAKeyIsKept) {
  const auto batches = LastOfEachKey(
      {{{"1", R"({"v": "a"})"}, {"2", R"({"v": "b"})"}, {"3", kUnset}, {"2", R"({"v": "c"})"}},
       {{"4", R"({"v": "d"})"}, {"1", kUnset}, {"3", R"({"v": "e"})"}}});
  ASSERT_THAT(batches, IsOk());
  const Changes &earlier = batches->front(), &later = batches->back();
  EXPECT_EQ(Show(earlier.keys), "id=2");
  EXPECT_EQ(Show(earlier.rows), R"(id=2 v="c")");
  EXPECT_THAT(earlier.ids, ElementsAre(MessageId{3, 3}));
  EXPECT_EQ(Show(later.keys), "id=4; id=1; id=3");
  EXPECT_EQ(Show(later.rows), R"(id=4 v="d"; id=3 v="e")");
  EXPECT_THAT(later.ids, ElementsAre(MessageId{3, 4}, MessageId{3, 6}));
  EXPECT_THAT(later.row_of_key, ElementsAre(0, -1, 1));
}

TEST_F(KafkaMessages, AKeyThatEndsWithATombstoneLeavesNoRow) {
  const auto batches = LastOfEachKey({{{"1", "{}"}}, {{R"({"id": 1})", kUnset}}});
  ASSERT_THAT(batches, IsOk());
  EXPECT_EQ(batches->front().keys->num_rows(), 0);
  EXPECT_EQ(batches->front().rows, nullptr);
  EXPECT_EQ(Show(batches->back().keys), "id=1");
  EXPECT_EQ(batches->back().rows, nullptr);
}

}  // namespace
}  // namespace skep::kafka
