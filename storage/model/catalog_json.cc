#include "storage/model/catalog_json.h"

#include <algorithm>
#include <array>
#include <stdexcept>

#include <nlohmann/json.hpp>

namespace skep {
namespace {

constexpr std::array<std::string_view, 6> kConstraintKinds = {
    "PRIMARY KEY", "UNIQUE", "FOREIGN KEY", "NOT NULL", "DEFAULT", "CHECK"};

// Empty if `key` is absent.
TableName TableNameAt(const nlohmann::json& json, const char* key) {
  return ParseTableName(json.value(key, "")).value_or(TableName());
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): the library finds these by name.
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ColumnSummary, nulls, distinct, min, max)

static void to_json(nlohmann::json& json, const TableVersion& version) {
  json = {{"table_id", version.id.value()},
          {"definition", version.definition},
          {"snapshot", version.snapshot.value()},
          {"high", version.high},
          {"open", version.open},
          {"own", version.own}};
  if (version.table != TableName()) json["table"] = version.table.ToString();
}

static void from_json(const nlohmann::json& json, TableVersion& version) {
  version.table = TableNameAt(json, "table");
  version.id = TableId(json.at("table_id").get<int64_t>());
  json.at("definition").get_to(version.definition);
  version.snapshot = CommitSeq(json.at("snapshot").get<int64_t>());
  json.at("high").get_to(version.high);
  json.at("open").get_to(version.open);
  json.at("own").get_to(version.own);
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(
    ViewDefinition, query, database, materialized, rewrite, built_from)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(TableStatistics, rows, columns, version)

static void to_json(nlohmann::json& json, const TableConstraint& constraint) {
  json = {{"name", constraint.name},
          {"kind", ConstraintKindName(constraint.kind)},
          {"columns", constraint.columns},
          {"expression", constraint.expression},
          {"parent_id", constraint.parent_id.value()},
          {"parent_columns", constraint.parent_columns},
          {"rely", constraint.rely}};
  if (constraint.parent != TableName()) json["parent"] = constraint.parent.ToString();
  if (constraint.enabled) json["enabled"] = true;
  if (constraint.validated) json["validated"] = true;
}

static void from_json(const nlohmann::json& json, TableConstraint& constraint) {
  const auto* kind = std::ranges::find(kConstraintKinds, json.at("kind").get<std::string>());
  if (kind == kConstraintKinds.end()) throw std::invalid_argument("unknown kind of constraint");
  constraint.kind = static_cast<TableConstraint::Kind>(kind - kConstraintKinds.begin());
  json.at("name").get_to(constraint.name);
  json.at("columns").get_to(constraint.columns);
  json.at("expression").get_to(constraint.expression);
  constraint.parent = TableNameAt(json, "parent");
  constraint.parent_id = TableId(json.at("parent_id").get<int64_t>());
  json.at("parent_columns").get_to(constraint.parent_columns);
  json.at("rely").get_to(constraint.rely);
  constraint.enabled = json.value("enabled", false);
  constraint.validated = json.value("validated", false);
}
// NOLINTEND(readability-identifier-naming)

template <CatalogValue Value>
std::string EncodeCatalogValue(const Value& value) {
  if (value == Value()) return "";
  nlohmann::json json;
  if constexpr (requires { *value; }) {
    json = *value;
  } else {
    json = value;
  }
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

template <CatalogValue Value>
bool DecodeCatalogValue(std::string_view text, Value& value) {
  try {
    if (text.empty()) {
      value = Value();
    } else if constexpr (requires { *value; }) {
      value = nlohmann::json::parse(text).get<typename Value::value_type>();
    } else {
      value = nlohmann::json::parse(text).get<Value>();
    }
    return true;
  } catch (const std::exception&) {
    return false;
  }
}

template std::string EncodeCatalogValue(const std::optional<ViewDefinition>&);
template std::string EncodeCatalogValue(const std::optional<TableStatistics>&);
template std::string EncodeCatalogValue(const std::optional<TableVersion>&);
template std::string EncodeCatalogValue(const std::vector<TableConstraint>&);
template bool DecodeCatalogValue(std::string_view, std::optional<ViewDefinition>&);
template bool DecodeCatalogValue(std::string_view, std::optional<TableStatistics>&);
template bool DecodeCatalogValue(std::string_view, std::optional<TableVersion>&);
template bool DecodeCatalogValue(std::string_view, std::vector<TableConstraint>&);

std::string_view ConstraintKindName(TableConstraint::Kind kind) {
  return kConstraintKinds.at(static_cast<size_t>(kind));
}

}  // namespace skep
