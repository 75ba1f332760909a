#pragma once

// Fuzzer entries for what users and other servers send. Each takes any bytes, aborts if a check
// fails, and returns 0.

#include <cstddef>
#include <cstdint>

namespace skep::fuzz {

// A script. Its queries and writes are parsed, translated and run on empty tables. Each gives a
// result or an error that the user can act on; DuckDB never gets text that it cannot parse.
int FuzzSql(const uint8_t* data, size_t size);
// The saved output of SHOW CREATE TABLE. Its types read back as they are printed.
int FuzzDdl(const uint8_t* data, size_t size);

// The first byte holds options. The rest is read as the input of `skepctl ingest` and as a table's
// file, and is refused or gives valid arrays.
int FuzzCsv(const uint8_t* data, size_t size);
int FuzzJson(const uint8_t* data, size_t size);
// A container file, which is refused or gives valid arrays.
int FuzzAvro(const uint8_t* data, size_t size);
int FuzzSequenceFile(const uint8_t* data, size_t size);
int FuzzRcFile(const uint8_t* data, size_t size);  // with both SerDes

// The `_metadata` of Hive's EXPORT.
int FuzzHiveExport(const uint8_t* data, size_t size);

// The first byte holds options. Then come a line with a key and a value in JSON, or a line with an
// Avro schema and a value of it. It is a bad message or gives valid arrays.
int FuzzMessage(const uint8_t* data, size_t size);

// What a client writes to the metastore endpoint. Calls are answered until the connection is
// closed, and their tables and partitions are converted.
int FuzzThrift(const uint8_t* data, size_t size);
// A delegation token; and what a client writes during and after its login with one.
int FuzzToken(const uint8_t* data, size_t size);
// A row of the notification log, which is made into Hive's events.
int FuzzNotifications(const uint8_t* data, size_t size);

// The body of a reply, for each parser of one.
int FuzzS3Reply(const uint8_t* data, size_t size);
int FuzzCloudReply(const uint8_t* data, size_t size);  // Azure and Google
int FuzzWebhdfsReply(const uint8_t* data, size_t size);

}  // namespace skep::fuzz
