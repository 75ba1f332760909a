#include "client/table/table_json.h"

#include <utility>
#include <vector>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"

namespace skep::client {
namespace {

constexpr int kSealVersion = 1;

nlohmann::json EncodeColumns(const std::vector<Column>& columns) {
  nlohmann::json list = nlohmann::json::array();
  for (const Column& column : columns) {
    list.push_back(nlohmann::json::array({column.name, column.type.ToString()}));
  }
  return list;
}

absl::StatusOr<std::vector<Column>> DecodeColumns(const nlohmann::json& list) {
  std::vector<Column> columns;
  for (const nlohmann::json& column : list) {
    SKEP_ASSIGN_OR_RETURN(HiveType type, ParseStoredType(column.at(1).get<std::string>()));
    columns.push_back({column.at(0), std::move(type)});
  }
  return columns;
}

std::string OneLine(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

nlohmann::json TableToJson(const TableInfo& table) {
  Properties properties = table.properties;
  std::erase_if(properties, [](const auto& entry) { return entry.first.starts_with("_meta"); });
  return {{"table", table.name.ToString()},
          {"kind", table.kind},
          {"format", table.format},
          {"schema", EncodeColumns(table.schema.columns)},
          {"keys", EncodeColumns(table.schema.partition_columns)},
          {"properties", properties}};
}

absl::StatusOr<TableInfo> TableFromJson(const nlohmann::json& json) {
  TableInfo table;
  SKEP_ASSIGN_OR_RETURN(table.name, ParseTableName(json.at("table").get<std::string>()));
  table.kind = json.at("kind");
  table.format = json.at("format");
  SKEP_ASSIGN_OR_RETURN(table.schema.columns, DecodeColumns(json.at("schema")));
  SKEP_ASSIGN_OR_RETURN(table.schema.partition_columns, DecodeColumns(json.at("keys")));
  json.at("properties").get_to(table.properties);
  return table;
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
