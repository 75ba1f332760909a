#pragma once

// Where the IDL of HDP and CDP numbers fields differently from Apache's: in Table and in
// ShowCompactRequest. See docs/vendors.md.

#include <memory>
#include <string_view>

#include <thrift/protocol/TProtocol.h>

#include "proto/hive/hive_types.h"

namespace skep::hive {

// `version` is the answer to getVersion, such as 3.1.3000.7.2.18.0-641. False for HDP.
bool IsCdp(std::string_view version);

// Repeats the id and the access type under Cloudera's numbers. Each IDL has another type, or no
// field, under the other's numbers, so every client skips the pair that is not its own.
void AddClouderaFields(Table& table);
// For a table from a metastore: moves CDP's id to `id`.
void AdoptClouderaId(Table& table);

// Writes or reads the arguments of one call of show_compact with CDP's numbers. It also reads
// Apache's, from the first field on whose type tells them apart. `inner` must outlive the result.
std::shared_ptr<apache::thrift::protocol::TProtocol> WithCdpCompactionFilter(
    apache::thrift::protocol::TProtocol& inner);

}  // namespace skep::hive
