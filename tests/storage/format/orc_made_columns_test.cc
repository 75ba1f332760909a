// Columns as the format's description spells them out, stream by stream: what they hold, and what
// is refused.

#include <memory>
#include <string>
#include <vector>

#include <arrow/array/data.h>
#include <arrow/record_batch.h>
#include <arrow/type.h>
#include <gmock/gmock.h>

#include "storage/base/status_macros.h"
#include "storage/format/orc/read/reader.h"
#include "storage/format/vocabulary.h"
#include "tests/storage/format/bytes_file.h"
#include "tests/storage/format/fixtures.h"
#include "tests/storage/format/hex.h"
#include "tests/storage/format/made_file.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::orc {
namespace {

using ::skep::testing::BytesFile;
using ::skep::testing::BytesOf;
using ::skep::testing::FromHex;
using ::skep::testing::HasMessage;
using ::skep::testing::HasReason;
using ::skep::testing::IntegersOf;
using ::skep::testing::IsOkAndHolds;
using ::skep::testing::MadeFile;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr auto kPresent = StreamKind::kPresent, kData = StreamKind::kData,
               kLength = StreamKind::kLength, kSecondary = StreamKind::kSecondary,
               kEntries = StreamKind::kDictionaryData;
constexpr Encoding kDictionary{EncodingKind::kDictionaryV2, 3};

// The values of the column `c` as JSON.
absl::StatusOr<std::vector<std::string>> ValuesOf(const MadeFile& file,
                                                  const Properties& table = {}) {
  SKEP_ASSIGN_OR_RETURN(const TimeDefaults defaults, TimeDefaultsOf(table));
  SKEP_ASSIGN_OR_RETURN(
      const auto reader,
      OpenReader(std::make_unique<BytesFile>(BytesOf(file)), {.time_defaults = defaults}));
  SKEP_ASSIGN_OR_RETURN(const auto rows, skep::testing::ReadRows(*reader));
  std::vector<std::string> values;
  for (const auto& row : rows) values.push_back(row.row["c"].dump());
  return values;
}

// A file of the one column `c`, whose id is 1.
MadeFile FileOf(const std::string& type, uint64_t rows, std::vector<MadeFile::Stream> streams) {
  MadeFile file;
  file.root = *ParseHiveType("struct<c:" + type + ">");
  file.rows = rows;
  file.streams = std::move(streams);
  return file;
}

struct ColumnCase {
  const char* name;
  const char* type;
  std::vector<MadeFile::Stream> streams;
  std::vector<std::string> values;
  Encoding encoding = {EncodingKind::kDirectV2};
};

std::vector<ColumnCase> ColumnCases() {
  return {
      {"texts",
       "string",
       {{1, kData, "NevadaCalifornia"}, {1, kLength, FromHex("46 01 6a")}},
       {"\"Nevada\"", "\"California\""}},
      {"a dictionary",
       "string",
       {{1, kData, FromHex("42 04 88 40")},
        {1, kLength, FromHex("46 02 a7 60")},
        {1, kEntries, "CaliforniaFloridaNevada"}},
       {"\"Nevada\"", "\"California\"", "\"Nevada\"", "\"California\"", "\"Florida\""},
       kDictionary},
      {"a dictionary in no order, and its streams in another",
       "string",
       {{1, kEntries, "NevadaCaliforniaFlorida"},
        {1, kLength, IntegersOf({6, 10, 7}, Signedness::kUnsigned)},
        {1, kData, IntegersOf({2, 0, 1}, Signedness::kUnsigned)}},
       {"\"Florida\"", "\"Nevada\"", "\"California\""},
       kDictionary},
      {"a null among booleans",
       "boolean",
       {{1, kPresent, FromHex("ff d0")}, {1, kData, FromHex("ff 80")}},
       {"true", "false", "null", "false"}},
      {"bytes", "tinyint", {{1, kData, FromHex("00 01 fe ff 02")}}, {"1", "1", "1", "-1", "2"}},
      {"floating point", "double", {{1, kData, FromHex("00 00 00 00 00 00 f0 3f")}}, {"1.0"}},
      {"decimals of the column's scale",
       "decimal(10,2)",
       {{1, kData, FromHex("ac 02 01")}, {1, kSecondary, FromHex("46 01 44")}},
       {"\"1.5\"", "\"-0.01\""}},
      {"decimals with a scale of their own",
       "decimal(10,2)",
       {{1, kData, FromHex("1e d8 04")}, {1, kSecondary, IntegersOf({1, 2}, Signedness::kSigned)}},
       {"\"1.5\"", "\"3\""}},
      {"fields of a struct that is null have no entries",
       "struct<x:int,y:int>",
       {{1, kPresent, FromHex("ff a0")},
        {2, kData, FromHex("46 01 24")},
        {3, kPresent, FromHex("ff 40")},
        {3, kData, FromHex("46 00 60")}},
       {R"({"x":1,"y":null})", "null", R"({"x":2,"y":3})"}},
      {"lists follow each other",
       "array<int>",
       {{1, kLength, IntegersOf({2, 0, 1}, Signedness::kUnsigned)},
        {2, kData, IntegersOf({7, 8, 9}, Signedness::kSigned)}},
       {"[7,8]", "[]", "[9]"}},
      {"surplus values of a union do not count",
       "uniontype<int,string>",
       {{1, kData, FromHex("fd 00 01 00")},
        {2, kData, IntegersOf({1, 2, 99, 99}, Signedness::kSigned)},
        {3, kData, "x"},
        {3, kLength, IntegersOf({1}, Signedness::kUnsigned)}},
       {R"({"0":1})", R"({"1":"x"})", R"({"0":2})"}},
      {"CHAR that was stored without its blanks, and too long",
       "char(3)",
       {{1, kData, "aabcd"}, {1, kLength, IntegersOf({1, 4}, Signedness::kUnsigned)}},
       {"\"a  \"", "\"abc\""}},
      {"VARCHAR that was stored too long",
       "varchar(2)",
       {{1, kData, "éaxa"}, {1, kLength, IntegersOf({4, 1}, Signedness::kUnsigned)}},
       {"\"éa\"", "\"a\""}},
      {"nothing but nulls, and no data (TY-3)",
       "string",
       {{1, kPresent, FromHex("ff 00")}, {1, kData, ""}},
       {"null", "null"}},
      {"structs without fields",
       "array<struct<>>",
       {{1, kLength, FromHex("46 00 20")}},
       {"[{},{}]"}},
      {"days beyond 32 bits are cut",
       "date",
       {{1, kData, IntegersOf({(int64_t{1} << 32) + 1}, Signedness::kSigned)}},
       {"\"1970-01-02\""}},
  };
}

TEST(MadeColumns, HoldWhatTheFormatSays) {
  for (const ColumnCase& c : ColumnCases()) {
    SCOPED_TRACE(c.name);
    MadeFile file = FileOf(c.type, c.values.size(), c.streams);
    file.encodings = {{}, c.encoding};
    EXPECT_THAT(ValuesOf(file), IsOkAndHolds(c.values));
  }
}

struct RefusalCase {
  const char* name;
  const char* type;
  std::vector<MadeFile::Stream> streams;
  ErrorReason reason;
  const char* message;
  Encoding encoding = {EncodingKind::kDirectV2};
};

TEST(MadeColumns, AreRefusedByNameWhereTheyAreNone) {
  const RefusalCase kCases[] = {
      {"no data", "int", {}, ErrorReason::kCorruptFile, "column c: a stream ends early"},
      {"an entry behind its dictionary",
       "string",
       {{1, kData, IntegersOf({3}, Signedness::kUnsigned)},
        {1, kLength, IntegersOf({1, 1, 1}, Signedness::kUnsigned)},
        {1, kEntries, "abc"}},
       ErrorReason::kCorruptFile,
       "past the end of its dictionary",
       kDictionary},
      {"a dictionary of numbers",
       "int",
       {{1, kData, FromHex("46 00 60")}},
       ErrorReason::kCorruptFile,
       "a dictionary for int",
       kDictionary},
      {"a tag that the union does not have",
       "uniontype<int,string>",
       {{1, kData, FromHex("ff 02")}},
       ErrorReason::kCorruptFile,
       "unknown tag"},
      {"a decimal of a larger scale",
       "decimal(10,2)",
       {{1, kData, FromHex("02")}, {1, kSecondary, IntegersOf({3}, Signedness::kSigned)}},
       ErrorReason::kValueOutOfRange,
       "column c"},
      {"a decimal of more digits",
       "decimal(3,2)",
       {{1, kData, FromHex("d0 0f")}, {1, kSecondary, IntegersOf({2}, Signedness::kSigned)}},
       ErrorReason::kValueOutOfRange,
       "more digits than decimal(3,2) has"},
      {"a map with a null key",
       "map<int,int>",
       {{1, kLength, FromHex("46 00 10")},
        {2, kPresent, FromHex("ff 00")},
        {3, kData, FromHex("46 00 60")}},
       ErrorReason::kNotSupported,
       "null key"},
      {"an encrypted stream",
       "int",
       {{1, static_cast<StreamKind>(10), "x"}},
       ErrorReason::kNotSupported,
       "column encryption"},
  };
  for (const RefusalCase& c : kCases) {
    SCOPED_TRACE(c.name);
    MadeFile file = FileOf(c.type, 1, c.streams);
    file.encodings = {{}, c.encoding};
    const auto values = ValuesOf(file);
    EXPECT_THAT(values, HasReason(c.reason));
    EXPECT_THAT(values, HasMessage(HasSubstr(c.message)));
  }
}

struct TimeCase {
  const char* name;
  int64_t seconds;  // as stored, counted from 1970 instead of 2015
  int64_t code;     // of the fraction
  const char* value;
  std::string zone = "UTC";
  uint32_t writer = 0;
  Calendar calendar = Calendar::kProleptic;
};

constexpr uint32_t kTrinoWriter = 4;

// Seconds of 2015-01-01 00:00:00 on the wall clock of a zone (TY-13).
int64_t BaseOf(const std::string& zone) {
  if (zone == "America/Los_Angeles" || zone == "PST") return 1420099200;
  if (zone == "Asia/Tokyo") return 1420038000;
  if (zone == "GMT+08:00") return 1420070400 - 8 * 3600;
  return 1420070400;
}

// TY-13 … TY-21: what other readers show, in every writer's zone, before 1970 and behind it.
TEST(MadeTimestamps, AreTheWritersWallClock) {
  const TimeCase kCases[] = {
      {"before 1970, cut toward zero", -2, 39, "1969-12-31 23:59:57.4"},
      {"the same, nearer", -1, 47, "1969-12-31 23:59:58.5"},
      {"no fraction", -2, 0, "1969-12-31 23:59:58"},
      {"less than a millisecond is not cut", -2, 44, "1969-12-31 23:59:58.0005"},
      {"what ORC cannot store reads a second late", 0, 47, "1970-01-01 00:00:00.5"},
      {"the same, nearer", 0, 79964, "1970-01-01 00:00:00.9995"},
      {"Trino cuts every fraction", -1, 44, "1969-12-31 23:59:58.0005", "UTC", kTrinoWriter},
      {"negative nanoseconds", -1, -33, "1969-12-31 23:59:58.5"},
      {"all nine digits", 1, 987654312, "1970-01-01 00:00:01.123456789"},
      {"west of Greenwich, behind the epoch",
       0,
       47,
       "1969-12-31 16:00:00.5",
       "America/Los_Angeles"},
      {"west of Greenwich, before it", -1, 47, "1969-12-31 15:59:58.5", "America/Los_Angeles"},
      {"east of Greenwich", -2, 39, "1970-01-01 08:59:57.4", "Asia/Tokyo"},
      {"summer time", 1593630000, 0, "2020-07-01 12:00:00", "America/Los_Angeles"},
      {"winter time", 1577908800, 0, "2020-01-01 12:00:00", "America/Los_Angeles"},
      {"Java's form of an offset", 0, 0, "1970-01-01 08:00:00", "GMT+08:00"},
      {"Java's short id", 1593630000, 0, "2020-07-01 12:00:00", "PST"},
      {"Ireland's standard time is its winter's",
       -5364662400,
       0,
       "1800-01-01 00:00:00",
       "Europe/Dublin"},
      {"no zone is UTC", 5, 0, "1970-01-01 00:00:05", ""},
      {"the last nanosecond", 253402300799, 7999999992, "9999-12-31 23:59:59.999999999"},
      {"the first second", -62135596800, 0, "0001-01-01 00:00:00"},
      {"a day of the hybrid calendar keeps its label",
       -171655 * int64_t{86400} + 1,
       0,
       "1500-01-01 00:00:01",
       "UTC",
       0,
       Calendar::kJulianGregorian},
  };
  for (const TimeCase& c : kCases) {
    SCOPED_TRACE(c.name);
    MadeFile file =
        FileOf("timestamp",
               1,
               {{1, kData, IntegersOf({c.seconds - BaseOf(c.zone)}, Signedness::kSigned)},
                {1, kSecondary, IntegersOf({c.code}, Signedness::kUnsigned)}});
    file.zone = c.zone;
    file.writer = c.writer;
    file.calendar = c.calendar;
    EXPECT_THAT(ValuesOf(file), IsOkAndHolds(ElementsAre('"' + std::string(c.value) + '"')));
  }
}

TEST(MadeTimestamps, AreRefusedWhereNothingCanShowThem) {
  const auto read = [](int64_t seconds, int64_t code, const std::string& zone) {
    MadeFile file = FileOf("timestamp",
                           1,
                           {{1, kData, IntegersOf({seconds - BaseOf(zone)}, Signedness::kSigned)},
                            {1, kSecondary, IntegersOf({code}, Signedness::kUnsigned)}});
    file.zone = zone;
    return ValuesOf(file);
  };
  EXPECT_THAT(read(253402300800, 0, "UTC"), HasReason(ErrorReason::kValueOutOfRange));
  EXPECT_THAT(read(INT64_MAX, 0, "UTC"), HasReason(ErrorReason::kValueOutOfRange));
  EXPECT_THAT(read(0, 8'000'000'000, "UTC"), HasReason(ErrorReason::kCorruptFile));
  // A file names a zone, never a path of the reader's machine.
  for (const char* zone : {"Mars/Olympus",
                           "/usr/share/zoneinfo/Asia/Tokyo",
                           "Etc/../Asia/Tokyo",
                           "file:Asia/Tokyo",
                           "localtime"}) {
    EXPECT_THAT(read(0, 0, zone), HasReason(ErrorReason::kNotSupported));
    EXPECT_THAT(read(0, 0, zone), HasMessage(HasSubstr(zone)));
  }
}

// TY-13.
TEST(TimeDefaults, GiveTheZoneThatAFileDoesNotState) {
  const Properties table = {{"skep.orc.timezone.default", "America/Los_Angeles"}};
  MadeFile file = FileOf("timestamp",
                         1,
                         {{1, kData, IntegersOf({1593630000 - BaseOf("PST")}, Signedness::kSigned)},
                          {1, kSecondary, IntegersOf({0}, Signedness::kUnsigned)}});
  EXPECT_THAT(ValuesOf(file, table), IsOkAndHolds(ElementsAre(R"("2020-07-01 11:00:00")")));
  file.zone = "";
  EXPECT_THAT(ValuesOf(file, table), IsOkAndHolds(ElementsAre(R"("2020-07-01 12:00:00")")));
  EXPECT_THAT(TimeDefaultsOf({{"skep.orc.timezone.default", "Mars/Olympus"}}),
              HasMessage(HasSubstr("skep.orc.timezone.default is \"Mars/Olympus\"")));
}

// TY-10.
TEST(TimeDefaults, GiveTheCalendarThatAFileDoesNotState) {
  struct Case {
    Calendar stated;
    uint32_t writer_version;
    const char* proleptic_default;
    std::string day;
  };
  const Case kCases[] = {
      {Calendar::kUnknown, 6, "", "1500-01-01"},
      {Calendar::kUnknown, 7, "", "1500-01-10"},
      {Calendar::kUnknown, 6, "TRUE", "1500-01-10"},
      {Calendar::kUnknown, 7, "false", "1500-01-01"},
      {Calendar::kJulianGregorian, 7, "true", "1500-01-01"},
      {Calendar::kProleptic, 6, "false", "1500-01-10"},
  };
  for (const Case& c : kCases) {
    MadeFile file = FileOf("date", 1, {{1, kData, IntegersOf({-171655}, Signedness::kSigned)}});
    file.calendar = c.stated;
    file.writer_version = c.writer_version;
    EXPECT_THAT(ValuesOf(file, {{"orc.proleptic.gregorian.default", c.proleptic_default}}),
                IsOkAndHolds(ElementsAre('"' + c.day + '"')))
        << &c - kCases;
  }
  EXPECT_THAT(TimeDefaultsOf({{"orc.proleptic.gregorian.default", "yes"}}),
              HasReason(ErrorReason::kInvalidRequest));
}

// FA-9.
TEST(MadeColumns, AreSelectedByIdAsByPath) {
  const auto one = [](int64_t value) { return IntegersOf({value}, Signedness::kSigned); };
  const MadeFile file =
      FileOf("struct<a:int,s:struct<x:int,y:int>,l:array<int>>,d:int",
             1,
             {{2, kData, one(2)}, {4, kData, one(4)}, {5, kData, one(5)}, {8, kData, one(8)}});
  SKEP_ASSERT_OK_AND_ASSIGN(const auto reader,
                            OpenReader(std::make_unique<BytesFile>(BytesOf(file)), {}));
  const auto expected = *ParseHiveType("struct<s:struct<y:int>,a:int>");
  for (const ReadOptions& options :
       {ReadOptions{.column_ids = {{8, 5, 2}}}, ReadOptions{.columns = {{"d", "c.s.y", "c.a"}}}}) {
    SKEP_ASSERT_OK_AND_ASSIGN(const auto stream, reader->Read(options));
    SKEP_ASSERT_OK_AND_ASSIGN(const auto batch, stream->Next());
    ASSERT_THAT(batch->rows->schema()->field_names(), ElementsAre("d", "c"));
    EXPECT_EQ(batch->rows->column_data(0)->GetValues<int32_t>(1)[0], 8);
    const auto c = batch->rows->column_data(1);
    ASSERT_TRUE(c->type->Equals(format::ArrowTypeOf(expected)));
    EXPECT_EQ(c->child_data[0]->child_data[0]->GetValues<int32_t>(1)[0], 5);
    EXPECT_EQ(c->child_data[1]->GetValues<int32_t>(1)[0], 2);
  }
  for (const uint32_t id : {0, 7, 9}) {  // the root, the elements of a list, nothing
    EXPECT_THAT(reader->Read({.column_ids = std::vector{id}}),
                HasReason(ErrorReason::kInvalidRequest))
        << id;
  }
}

struct TailCase {
  const char* name;
  void (*edit)(MadeFile* file);
  const char* message;
};

// FA-10, FA-11.
TEST(MadeTails, OfWhatIsNotSupportedAreRefusedByName) {
  const TailCase kCases[] = {
      {"brotli",
       [](MadeFile* file) { file->edit_postscript = [](auto* ps) { ps->set_compression(6); }; },
       "brotli compression"},
      {"a later format",
       [](MadeFile* file) { file->edit_postscript = [](auto* ps) { ps->set_version(0, 1); }; },
       "ORC format version 1.12"},
      {"encrypted columns",
       [](MadeFile* file) {
         file->edit_footer = [](auto* footer) { footer->set_encryption("k"); };
       },
       "column encryption"},
      {"an encrypted stripe",
       [](MadeFile* file) {
         file->edit_footer = [](auto* footer) {
           footer->mutable_stripes(0)->set_encrypt_stripe_id(1);
         };
       },
       "column encryption"},
      {"a stripe's own keys",
       [](MadeFile* file) {
         file->edit_stripe_footer = [](auto* footer) { footer->add_encryption("k"); };
       },
       "column encryption"},
      {"a type of later writers",
       [](MadeFile* file) {
         file->edit_footer = [](auto* footer) { footer->mutable_types(1)->set_kind(19); };
       },
       "ORC type kind 19"},
      {"an encoding of later writers",
       [](MadeFile* file) {
         file->edit_stripe_footer = [](auto* footer) { footer->mutable_columns(1)->set_kind(9); };
       },
       "column encoding 9"},
  };
  for (const TailCase& c : kCases) {
    SCOPED_TRACE(c.name);
    MadeFile file = FileOf("int", 1, {{1, kData, FromHex("46 00 60")}});
    ASSERT_THAT(ValuesOf(file), IsOkAndHolds(ElementsAre("3")));
    c.edit(&file);
    const auto values = ValuesOf(file);
    EXPECT_THAT(values, HasReason(ErrorReason::kNotSupported));
    EXPECT_THAT(values, HasMessage(HasSubstr(c.message)));
  }
}

// Spark's writer ends streams with a stored chunk of nothing (CF-3).
TEST(MadeColumns, MayHaveEmptyChunks) {
  const std::string nothing = FromHex("01 00 00");
  MadeFile file = FileOf("int",
                         1,
                         {{1, kPresent, nothing + FromHex("05 00 00 ff 80") + nothing},
                          {1, kData, nothing + FromHex("07 00 00 46 00 60") + nothing}});
  file.compression = Compression::kZlib;
  EXPECT_THAT(ValuesOf(file), IsOkAndHolds(ElementsAre("3")));
}

}  // namespace
}  // namespace skep::orc
