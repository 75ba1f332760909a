// Entries for files of rows: CSV, JSON lines, Avro, SequenceFile, RCFile and Hive's exports.

#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <arrow/array.h>
#include <arrow/record_batch.h>

#include "client/catalog/hive_export.h"
#include "client/ddl/create_table.h"
#include "client/ingest/row_source.h"
#include "storage/base/check.h"
#include "storage/base/status_macros.h"
#include "storage/format/data_format.h"
#include "storage/fs/posix/posix_file_system.h"
#include "tests/generated/fuzz/checks.h"
#include "tests/generated/fuzz/parser_entries.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::fuzz {
namespace {

// Returns the path, which stays the same.
std::string SaveInput(std::string_view bytes, const char* name = "input") {
  static const testing::TempDir dir = testing::TempDir::InMemory();
  std::string path = dir / name;
  SKEP_CHECK(std::ofstream(path, std::ios::binary) << bytes);
  return path;
}

const std::vector<Column>& TypedColumns() {
  static const std::vector<Column> columns =
      ddl::ParseCreateTable(
          "CREATE TABLE t (i INT, s STRING, f DOUBLE, m DECIMAL(9,2), b BOOLEAN, d DATE, "
          "ts TIMESTAMP, x BINARY, c VARCHAR(3), a ARRAY<INT>, k MAP<STRING,INT>, "
          "r STRUCT<u:INT,w:STRING>)")
          ->columns;
  return columns;
}

template <class NextBatch>
absl::Status CheckBatches(NextBatch next) {
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr batch, next());
    if (batch == nullptr) return absl::OkStatus();
    // Readers do not validate text (storage/format/vocabulary.h).
    const arrow::Status valid = batch->ValidateFull();
    if (!valid.ok() && valid.message().find("Invalid UTF8") == std::string::npos)
      return absl::InternalError(valid.message());
  }
}

void CheckFileError(const absl::Status& status) {
  Succeeded(status,
            {ErrorReason::kInvalidRequest,
             ErrorReason::kCorruptFile,
             ErrorReason::kNotSupported,
             ErrorReason::kValueOutOfRange});
}

absl::Status ReadTableFile(const std::string& path,
                           FileFormat kind,
                           const Properties& properties,
                           const std::vector<Column>& columns = TypedColumns()) {
  fs::PosixFileSystem fs;
  SKEP_ASSIGN_OR_RETURN(const auto data_format, format::MakeDataFormat(fs, kind, properties));
  SKEP_ASSIGN_OR_RETURN(const auto reader, data_format->OpenReader(path, columns));
  std::vector<std::string> names;
  for (const Column& column : reader->columns()) names.push_back(column.name);
  SKEP_RETURN_IF_ERROR(reader->Start(names));
  // A few bytes of an RCFile can hold billions of nulls.
  int batches = 0;
  return CheckBatches([&] { return ++batches <= 8 ? reader->Next() : format::BatchPtr(); });
}

void FuzzHadoopFile(const std::string& path, const char* input_format, const char* serde) {
  static const std::vector<Column> columns =
      ddl::ParseCreateTable(
          "CREATE TABLE t (i INT, b BOOLEAN, ti TINYINT, si SMALLINT, bi BIGINT, f FLOAT, d "
          "DOUBLE, "
          "m DECIMAL(10,2), w DECIMAL(38,10), s STRING, v VARCHAR(10), c CHAR(5), x BINARY, dt "
          "DATE, "
          "ts TIMESTAMP, a ARRAY<INT>, k MAP<STRING,INT>, r STRUCT<a:INT,b:STRING>, "
          "n ARRAY<STRUCT<k:STRING,v:INT>>, u UNIONTYPE<TIMESTAMP,MAP<DECIMAL(3,1),ARRAY<DATE>>>)")
          ->columns;
  const Properties properties = {{"file.inputformat", input_format},
                                 {"serialization.lib", serde},
                                 {"skep.rcfile.timezone", "Europe/Paris"},
                                 {"skep.rcfile.proleptic.gregorian", "false"}};
  CheckFileError(ReadTableFile(path, FileFormat::kOther, properties, columns));
}

enum OptionBit : uint8_t {
  kInfer = 1,
  kNoHeader = 2,
  kNoQuoting = 4,
  kIgnoreExtra = 8,
  kMerging = 16,
  kEscapes = 96,  // two bits, which also choose the encoding of binary values
  kLatin1 = 128,
};

absl::Status ReadIngestInput(const std::string& path, bool json, uint8_t bits) {
  const int choice = (bits & kEscapes) >> 5;
  ingest::SourceOptions options{
      {.encoding = (bits & kLatin1) != 0 ? "ISO-8859-1" : "",
       .header = (bits & kNoHeader) == 0,
       .quoting = (bits & kNoQuoting) == 0,
       .ignore_extra_columns = (bits & kIgnoreExtra) != 0,
       .escapes = static_cast<ingest::Escapes>(choice),
       .binary = static_cast<ingest::BinaryEncoding>(choice == 0 ? 0 : choice + 1),
       .keep_blank_rows = (bits & kMerging) != 0,
       .skip_footer = (bits & kIgnoreExtra) != 0 ? choice : 0}};
  ingest::LoadState load;
  options.load = &load;
  const auto open = [&]() -> absl::StatusOr<std::unique_ptr<ingest::RowSource>> {
    SKEP_ASSIGN_OR_RETURN(auto input, ingest::TextInput::Open(path, options.encoding));
    SKEP_RETURN_IF_ERROR(input->FillSample(4096, 1));
    return json ? ingest::MakeJsonSource(std::move(input), options)
                : ingest::MakeCsvSource(std::move(input), 0, options);
  };
  ingest::Target target{.columns = TypedColumns(), .merging = (bits & kMerging) != 0};
  if ((bits & kInfer) != 0) {
    ingest::FieldEvidence table;
    SKEP_ASSIGN_OR_RETURN(const auto surveyed, open());
    SKEP_RETURN_IF_ERROR(surveyed->Survey(table));
    SKEP_ASSIGN_OR_RETURN(target.columns, table.Columns());
    if (target.columns.empty()) return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(const auto source, open());
  target.data_columns = target.columns.size();
  SKEP_RETURN_IF_ERROR(source->Start(target));
  return CheckBatches([&] { return source->Next(3); });
}

int FuzzTextRows(std::string_view input, bool json, const Properties& properties) {
  if (input.empty()) return 0;
  const std::string path = SaveInput(input.substr(1));
  CheckFileError(ReadIngestInput(path, json, static_cast<uint8_t>(input[0])));
  CheckFileError(ReadTableFile(path, FileFormat::kText, properties));
  return 0;
}

}  // namespace

int FuzzCsv(const uint8_t* data, size_t size) {
  static const Properties properties =
      ddl::ParseCreateTable(
          "CREATE TABLE t (i INT) ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' ESCAPED BY '\\\\' "
          "COLLECTION ITEMS TERMINATED BY '|' MAP KEYS TERMINATED BY '='")
          ->RegistryProperties();
  return FuzzTextRows(AsText(data, size), /*json=*/false, properties);
}

int FuzzJson(const uint8_t* data, size_t size) {
  static const Properties properties =
      ddl::ParseCreateTable(
          "CREATE TABLE t (i INT) ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.JsonSerDe'")
          ->RegistryProperties();
  return FuzzTextRows(AsText(data, size), /*json=*/true, properties);
}

int FuzzAvro(const uint8_t* data, size_t size) {
  CheckFileError(ReadTableFile(SaveInput(AsText(data, size)), FileFormat::kAvro, {}));
  return 0;
}

int FuzzSequenceFile(const uint8_t* data, size_t size) {
  FuzzHadoopFile(SaveInput(AsText(data, size)), "SEQUENCEFILE", "");
  return 0;
}

int FuzzRcFile(const uint8_t* data, size_t size) {
  const std::string path = SaveInput(AsText(data, size));
  FuzzHadoopFile(path, "RCFILE", "org.apache.hadoop.hive.serde2.columnar.ColumnarSerDe");
  FuzzHadoopFile(path, "RCFILE", "org.apache.hadoop.hive.serde2.columnar.LazyBinaryColumnarSerDe");
  return 0;
}

int FuzzHiveExport(const uint8_t* data, size_t size) {
  fs::PosixFileSystem fs;
  const std::string path = SaveInput(AsText(data, size), "_metadata");
  CheckFileError(client::ReadHiveExport(fs, fs::ParentPath(path)).status());
  return 0;
}

}  // namespace skep::fuzz
