#pragma once

// The text in which one process hands part of a read or write to another.

#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <nlohmann/json.hpp>

#include "client/session/table_info.h"

namespace skep::client {

// The server's message for the table in Base64, without what only the planner needs.
std::string EncodeTable(const TableInfo& table);
absl::StatusOr<TableInfo> DecodeTable(const std::string& text);

// One line with `body`, its checksum, and the format's version under the name `kind`.
std::string SealJson(const char* kind, const nlohmann::json& body);
// nullopt if the version or the checksum is wrong. Throws what nlohmann::json throws.
std::optional<nlohmann::json> UnsealJson(const char* kind, std::string_view text);

}  // namespace skep::client
