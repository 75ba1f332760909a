#include "server/state/catalog/legacy_properties.h"

#include <optional>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "storage/model/catalog_json.h"

namespace skep::state {
namespace {

constexpr std::string_view kQueryKey = "skep.view.query";
constexpr std::string_view kDatabaseKey = "skep.view.database";
constexpr std::string_view kRewriteKey = "skep.view.rewrite";
constexpr std::string_view kStatisticsKey = "_meta.statistics";
constexpr std::string_view kVersionPrefix = "_meta.view.version.";  // and a table's name
constexpr std::string_view kReaderPrefix = "_meta.view.reader.";    // on a source; a view's name

std::string LegacyVersionText(TableVersion version) {
  version.table = {};
  return EncodeCatalogValue(std::optional(std::move(version)));
}

TableVersion ParseLegacyVersion(const TableName& table, std::string_view text) {
  std::optional<TableVersion> parsed;
  DecodeCatalogValue(text, parsed);
  TableVersion version = parsed.value_or(TableVersion());
  version.table = table;
  return version;
}

// The version is a string in these.
bool AbsorbStatistics(TableRow& table, const std::string& text) {
  auto json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || !json["version"].is_string()) return false;
  const TableVersion version = ParseLegacyVersion(table.name, json["version"].get<std::string>());
  json["version"] = nlohmann::json::parse(EncodeCatalogValue(std::optional(version)));
  return DecodeCatalogValue(json.dump(), table.statistics);
}

bool AbsorbViewProperty(ViewDefinition& view, std::string_view key, const std::string& value) {
  if (key == kQueryKey) {
    view.query = value;
  } else if (key == kDatabaseKey) {
    view.database = value;
  } else if (key == kRewriteKey) {
    view.rewrite = value != "false";
  } else if (key.starts_with(kVersionPrefix)) {
    const absl::StatusOr<TableName> source = ParseTableName(key.substr(kVersionPrefix.size()));
    if (!source.ok()) return false;
    std::erase_if(view.built_from, [&](const TableVersion& old) { return old.table == *source; });
    view.built_from.push_back(ParseLegacyVersion(*source, value));
  } else {
    return false;
  }
  return true;
}

}  // namespace

bool AbsorbLegacyProperties(TableRow& table) {
  if (!IsTransactional(table.kind)) return false;
  if (!table.view && table.properties.contains(std::string(kQueryKey)))
    table.view = ViewDefinition{.materialized = true};
  const auto absorb = [&table](const auto& property) {
    const auto& [key, value] = property;
    if (key == kStatisticsKey) return AbsorbStatistics(table, value);
    return key.starts_with(kReaderPrefix) ||
           (table.view && AbsorbViewProperty(*table.view, key, value));
  };
  return std::erase_if(table.properties, absorb) > 0;
}

Properties WithLegacyProperties(const TableRow& table, const std::vector<TableName>& views) {
  Properties all = table.properties;
  for (const TableName& view : views) all[std::string(kReaderPrefix) + view.ToString()] = "true";
  if (table.statistics) {
    auto json = nlohmann::json::parse(EncodeCatalogValue(table.statistics));
    json["version"] = LegacyVersionText(table.statistics->version);
    all.emplace(kStatisticsKey, json.dump());
  }
  if (!table.view || !table.view->materialized) return all;
  all.emplace(kQueryKey, table.view->query);
  all.emplace(kDatabaseKey, table.view->database);
  if (!table.view->rewrite) all.emplace(kRewriteKey, "false");
  for (const TableVersion& version : table.view->built_from)
    all.emplace(std::string(kVersionPrefix) + version.table.ToString(), LegacyVersionText(version));
  return all;
}

bool IsLegacyRebuildKey(std::string_view key, const TableName& view) {
  return key == std::string(kVersionPrefix) + view.ToString();
}

}  // namespace skep::state
