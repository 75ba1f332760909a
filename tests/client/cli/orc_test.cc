// `orc`: what a file says of itself, and its rows, sound or damaged.
#include <filesystem>
#include <fstream>

#include <arrow/builder.h>
#include <arrow/record_batch.h>

#include "client/cli/output/exit_codes.h"
#include "storage/format/orc/read/stripe.h"
#include "storage/format/orc/write/writer.h"
#include "tests/client/cli/world.h"
#include "tests/storage/format/insert_events.h"
#include "tests/support/testing/fixture_root.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::cli {
namespace {

using ::skep::testing::Inserts;
using ::skep::testing::IsOk;
using ::skep::testing::TempDir;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// (id int, name string) in two stripes: ids 1 and 2, then 3.
void WriteFile(const std::string& path, orc::WriterOptions options = {}) {
  options.compression = orc::Compression::kNone;
  fs::PosixFileSystem fs;
  SKEP_ASSERT_OK_AND_ASSIGN(
      const auto writer,
      orc::CreateAcidWriter(fs, path, *ParseColumns("id int, name string"), options));
  const auto append = [&](std::vector<int32_t> ids, std::vector<std::string> names) {
    arrow::Int32Builder id;
    arrow::StringBuilder name;
    ASSERT_TRUE(id.AppendValues(ids).ok());
    ASSERT_TRUE(name.AppendValues(names).ok());
    const auto schema =
        arrow::schema({arrow::field("id", arrow::int32()), arrow::field("name", arrow::utf8())});
    const auto rows = arrow::RecordBatch::Make(
        schema, static_cast<int64_t>(ids.size()), {*id.Finish(), *name.Finish()});
    ASSERT_THAT(writer->Append(Inserts(rows, ids[0] - 1)), IsOk());
    ASSERT_THAT(writer->EndStripe(), IsOk());
  };
  append({1, 2}, {"ann", "bob"});
  append({3}, {"cid"});
  ASSERT_THAT(writer->Close(), IsOk());
}

orc::Tail TailOf(const std::string& path) {
  const auto file = fs::PosixFileSystem().OpenForRead(path);
  return *orc::ReadTail(**file, (*file)->size());
}

// Bytes [at, at + count) become 0xFF.
void Damage(const std::string& path, uint64_t at, uint64_t count) {
  std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(static_cast<std::streamoff>(at));
  file << std::string(count, '\xff');
  ASSERT_TRUE(file.good());
}

std::vector<Json> JsonLines(const std::string& text) {
  std::vector<Json> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(Json::parse(line));
  return lines;
}

TEST(Orc, PrintsWhatAFileSaysOfItself) {
  TempDir dir;
  const std::string path = dir / "bucket_00000";
  WriteFile(path, {.bloom_columns = {"name"}});
  ToolWorld world;
  ASSERT_EQ(world.Run({"orc", path}), kDone) << world.err;
  EXPECT_EQ(world.err, "");
  EXPECT_TRUE(world.server.seen.empty()) << "a file needs no server";
  for (const char* part :
       {"format:               ORC 0.12, none\n",
        "writer:               Skep (code 10), writer version 6, software Skep 0.5\n",
        "rows:                 3 rows in 2 stripes\n",
        "calendar:             proleptic\n",
        "row index:            every 10000 rows\n",
        "bloom filters:        row.name\n",
        "hive.acid.version:    2\n",
        "hive.acid.stats:      3 inserts, 0 updates, 0 deletes\n",
        "hive.acid.key.index:  2 entries, shown at the stripes\n",
        "schema:               struct<operation:int,originalTransaction:bigint,bucket:int,"
        "rowId:bigint,currentTransaction:bigint,row:struct<id:int,name:string>>\n",
        "\nstripe 0:       2 rows at byte 3: index ",
        "  writer zone:  UTC\n",
        "  last key:     write id 7, bucket property 536870912 (bucket 0, statement 0), row id 1\n",
        "  last key:     write id 7, bucket property 536870912 (bucket 0, statement 0), row id 2\n",
        "row_index ",
        "bloom_filter_utf8 "}) {
    EXPECT_THAT(world.out, HasSubstr(part));
  }
  EXPECT_THAT(
      world.out,
      ::testing::ContainsRegex(" 8  row.name +string +3 +no +ann +cid +length 9 +[0-9]+\n"));
  EXPECT_THAT(world.out,
              ::testing::ContainsRegex(" 7  row.id +direct_v2 +row_index [0-9]+@[0-9]+ data "
                                       "[0-9]+@[0-9]+ +2 +no +1 +2 +sum 3 +[0-9]+\n"));
}

TEST(Orc, PrintsTheSameAsJson) {
  TempDir dir;
  const std::string path = dir / "bucket_00000";
  WriteFile(path);
  ToolWorld world;
  ASSERT_EQ(world.Run({"orc", path, "--json"}), kDone) << world.err;
  const Json json = Json::parse(world.out);
  const orc::Tail tail = TailOf(path);
  EXPECT_EQ(json["path"], path);
  EXPECT_EQ(json["compression"], "none");
  EXPECT_EQ(json["rows"], 3);
  EXPECT_EQ(json["acid"]["stats"], Json({{"inserts", 3}, {"updates", 0}, {"deletes", 0}}));
  EXPECT_EQ(json["acid"]["keyIndex"][1]["rowId"], 2);
  EXPECT_EQ(json["metadata"]["hive.acid.key.index"], "7,536870912,1;7,536870912,2;");
  EXPECT_EQ(json["columns"].size(), 9u);
  EXPECT_EQ(json["columns"][7]["name"], "row.id");
  EXPECT_EQ(json["columns"][7]["statistics"]["max"], 3);
  ASSERT_EQ(json["stripes"].size(), 2u);
  EXPECT_EQ(json["stripes"][1]["offset"], tail.stripes[1].offset);
  EXPECT_EQ(json["stripes"][1]["columns"][7]["statistics"]["min"], 3);
  uint64_t bytes = 0;
  for (const Json& column : json["stripes"][1]["columns"]) {
    for (const Json& stream : column.value("streams", Json::array()))
      bytes += stream["length"].get<uint64_t>();
  }
  EXPECT_EQ(bytes, tail.stripes[1].index_length + tail.stripes[1].data_length);
  EXPECT_FALSE(json.contains("error"));
  EXPECT_EQ(world.Run({"orc", path, "-o", "csv"}), kUsage);
}

TEST(Orc, PrintsRowsAsTheyStandInTheFile) {
  TempDir dir;
  const std::string path = dir / "bucket_00000";
  WriteFile(path);
  ToolWorld world;
  ASSERT_EQ(world.Run({"orc", path, "--rows"}), kDone) << world.err;
  EXPECT_EQ(world.out,
            R"({"position":0,"operation":0,"writeid":7,"bucket":536870912,"rowid":0,)"
            R"("currentwriteid":7,"row":{"id":1,"name":"ann"}})"
            "\n"
            R"({"position":1,"operation":0,"writeid":7,"bucket":536870912,"rowid":1,)"
            R"("currentwriteid":7,"row":{"id":2,"name":"bob"}})"
            "\n"
            R"({"position":2,"operation":0,"writeid":7,"bucket":536870912,"rowid":2,)"
            R"("currentwriteid":7,"row":{"id":3,"name":"cid"}})"
            "\n");
  ASSERT_EQ(world.Run({"orc", path, "--rows", "--columns", "NAME", "--from", "1", "--limit", "1"}),
            kDone)
      << world.err;
  ASSERT_EQ(JsonLines(world.out).size(), 1u);
  EXPECT_EQ(JsonLines(world.out)[0]["position"], 1);
  EXPECT_EQ(JsonLines(world.out)[0]["row"], Json({{"name", "bob"}}));
  ASSERT_EQ(world.Run({"orc", path, "--rows", "--json"}), kDone) << world.err;
  EXPECT_EQ(Json::parse(world.out).size(), 3u);
  EXPECT_EQ(world.Run({"orc", path, "--rows", "--columns", "nome"}), kFailed);
  EXPECT_THAT(world.err, HasSubstr("no column \"nome\""));
  EXPECT_EQ(world.Run({"orc", path, "--rows", "-o", "csv"}), kUsage);
  EXPECT_EQ(world.Run({"orc", path, "--from", "1"}), kUsage);
  EXPECT_EQ(world.Run({"orc", dir / "nothing"}), kNotFound);
  EXPECT_EQ(world.Run({"orc", "/dev/null"}), kUsage);
}

TEST(Orc, ReadsAsMuchOfAFileAsItIsTold) {
  TempDir dir;
  const std::string path = dir / "bucket_00000";
  WriteFile(path);
  const std::string length = std::to_string(std::filesystem::file_size(path));
  std::ofstream(path, std::ios::app) << "what another transaction appends";
  ToolWorld world;
  EXPECT_EQ(world.Run({"orc", path}), kFailed);
  ASSERT_EQ(world.Run({"orc", path, "--length", length}), kDone) << world.err;
  EXPECT_THAT(world.out, HasSubstr("the first " + length + " bytes"));
  ASSERT_EQ(world.Run({"orc", path, "--rows", "--length", length}), kDone) << world.err;
  EXPECT_EQ(JsonLines(world.out).size(), 3u);

  const int flushed = std::stoi(length);
  std::ofstream(path + "_flush_length")
      << std::string(6, '\0') << static_cast<char>(flushed >> 8) << static_cast<char>(flushed);
  ASSERT_EQ(world.Run({"orc", path}), kDone) << world.err;
  EXPECT_THAT(world.out, HasSubstr("the first " + length + " bytes"));
  ASSERT_EQ(world.Run({"orc", path, "--rows", "--from", "0"}), kDone) << world.err;
  EXPECT_EQ(JsonLines(world.out).size(), 3u);
}

TEST(Orc, ShowsADamagedFileAsFarAsItCanBeRead) {
  TempDir dir;
  ToolWorld world;
  const auto damaged = [&](const char* name, uint64_t at, uint64_t count) {
    WriteFile(dir / name);
    Damage(dir / name, at, count);
    return dir / name;
  };
  WriteFile(dir / "sound");
  const orc::Tail tail = TailOf(dir / "sound");
  const uint64_t size = std::filesystem::file_size(dir / "sound");
  const orc::Stripe& first = tail.stripes[0];

  // A stripe's footer: everything but this stripe's streams, and the error last.
  const uint64_t footer = first.offset + first.index_length + first.data_length;
  std::string path = damaged("footer", footer, first.footer_length);
  EXPECT_EQ(world.Run({"orc", path}), kFailed);
  EXPECT_THAT(world.out,
              AllOf(HasSubstr("rows:                 3 rows in 2 stripes\n"),
                    HasSubstr("  cannot be read:  "),
                    HasSubstr("row_index ")));
  EXPECT_THAT(world.err, AllOf(HasSubstr(path), HasSubstr("offset " + std::to_string(footer))));
  EXPECT_EQ(world.Run({"orc", path, "--json"}), kFailed);
  const Json json = Json::parse(world.out);
  EXPECT_TRUE(json["stripes"][0].contains("error"));
  EXPECT_FALSE(json["stripes"][1].contains("error"));

  // The file's footer: what the postscript says.
  path = damaged("tail", size - 60, 20);
  EXPECT_EQ(world.Run({"orc", path}), kFailed);
  EXPECT_THAT(world.out, AllOf(HasSubstr("ORC 0.12, none\n"), Not(HasSubstr("stripe"))));
  EXPECT_THAT(world.err, AllOf(HasSubstr(path), HasSubstr("footer")));

  // No tail at all.
  path = damaged("cut", 0, 0);
  std::filesystem::resize_file(path, size / 2);
  EXPECT_EQ(world.Run({"orc", path}), kFailed);
  EXPECT_THAT(world.out, HasSubstr("file:  " + path));
  EXPECT_THAT(world.err, HasSubstr("truncated"));
}

TEST(Orc, PrintsTheRowsBeforeDamage) {
  TempDir dir;
  const std::string path = dir / "bucket_00000";
  WriteFile(path);
  const orc::Stripe second = TailOf(path).stripes[1];
  Damage(path, second.offset + second.index_length, second.data_length);
  ToolWorld world;
  EXPECT_EQ(world.Run({"orc", path, "--rows"}), kFailed);
  ASSERT_EQ(JsonLines(world.out).size(), 2u);
  EXPECT_EQ(JsonLines(world.out)[1]["row"]["name"], "bob");
  EXPECT_THAT(world.err, HasSubstr(path));
  EXPECT_EQ(world.Run({"orc", path, "--rows", "--json"}), kFailed);
  EXPECT_EQ(Json::parse(world.out).size(), 2u);
}

TEST(Orc, TellsWhoWroteAFileOfHive) {
  SKEP_REQUIRE_FIXTURES();
  const std::string path = testing::Fixture(
      "hive-written/4.1.0/a-unbucketed/table/delta_0000001_0000001_0000/bucket_00000_0");
  ToolWorld world;
  ASSERT_EQ(world.Run({"orc", path}), kDone) << world.err;
  EXPECT_THAT(world.out, AllOf(HasSubstr("ORC Java (code 0)"), HasSubstr("hive.acid.version")));
  EXPECT_EQ(world.Run({"orc", path, "--rows", "-o", "jsonl"}), kDone) << world.err;
  EXPECT_FALSE(world.out.empty());
}

}  // namespace
}  // namespace skep::cli
