#include "client/table/table_json.h"

#include <utility>

#include <absl/strings/escaping.h>

#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/crc32c.h"

namespace skep::client {
namespace {

constexpr int kSealVersion = 1;

std::string OneLine(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

std::string EncodeTable(const TableInfo& table) {
  TableRow row = static_cast<const TableRow&>(table);
  std::erase_if(row.properties, [](const auto& entry) { return entry.first.starts_with("_meta"); });
  row.statistics.reset();
  row.view.reset();
  row.adopted_aborted_txns.clear();
  v1::Table message;
  wire::ToProto(row, &message);
  message.set_trino_readers(table.trino.enabled);
  return absl::Base64Escape(message.SerializeAsString());
}

absl::StatusOr<TableInfo> DecodeTable(const std::string& text) {
  std::string bytes;
  v1::Table message;
  if (!absl::Base64Unescape(text, &bytes) || !message.ParseFromString(bytes))
    return wire::BadField("table", "it is damaged");
  return TableInfoFromProto(message);
}

std::string SealJson(const char* kind, const nlohmann::json& body) {
  return OneLine({{kind, kSealVersion}, {"crc32c", Crc32c(OneLine(body))}, {"body", body}});
}

std::optional<nlohmann::json> UnsealJson(const char* kind, std::string_view text) {
  nlohmann::json json = nlohmann::json::parse(text);
  nlohmann::json& body = json.at("body");
  if (json.at(kind) != kSealVersion || json.at("crc32c") != Crc32c(OneLine(body)))
    return std::nullopt;
  return std::optional<nlohmann::json>(std::in_place, std::move(body));
}

}  // namespace skep::client
