#include "client/catalog/export_manifest.h"

#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/file_system.h"
#include "storage/model/catalog_json.h"
#include "storage/model/errors.h"

namespace skep::client {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ColumnSpec, name, type, comment)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ExportManifest::File, path, bytes, crc32c)

namespace {

constexpr int kExportVersion = 1;

absl::Status BadManifest(const std::string& problem) {
  return MakeError(ErrorReason::kInvalidRequest, problem, {{"field", "manifest"}});
}

absl::Status CheckRelative(const std::string& path) {
  if (!path.empty() && fs::NormalizePath("/" + path).value_or("") == "/" + path) {
    return absl::OkStatus();
  }
  return BadManifest("the path " + Printable(path) + " is not inside the export; export again");
}

}  // namespace

absl::StatusOr<std::string> EncodeExportManifest(const ExportManifest& manifest) {
  for (const ExportManifest::File& file : manifest.files) {
    if (!CheckRelative(file.path).ok()) {
      return BadManifest(Printable(file.path) +
                         " is not named in printable UTF-8; compact the table");
    }
  }
  const TableSpec& table = manifest.table;
  nlohmann::json json = {{"skepExport", kExportVersion},
                         {"table", table.name.ToString()},
                         {"format", table.format},
                         {"external", table.external},
                         {"columns", table.columns},
                         {"partitionColumns", table.partition_columns},
                         {"bucketColumns", table.bucket_columns},
                         {"buckets", table.bucket_count},
                         {"properties", table.properties},
                         {"writeIds", manifest.write_ids},
                         {"directories", manifest.directories},
                         {"files", manifest.files}};
  if (!manifest.constraints.empty())
    json["constraints"] = nlohmann::json::parse(EncodeCatalogValue(manifest.constraints));
  return json.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

absl::StatusOr<ExportManifest> DecodeExportManifest(std::string_view text) {
  ExportManifest manifest;
  TableSpec& table = manifest.table;
  try {
    const auto json = nlohmann::json::parse(text);
    if (json.at("skepExport") != kExportVersion) {
      return BadManifest("it was written by a newer version of Skep; import it with that one");
    }
    SKEP_ASSIGN_OR_RETURN(table.name, ParseTableName(json.at("table").get<std::string>()));
    json.at("format").get_to(table.format);
    json.at("external").get_to(table.external);
    json.at("columns").get_to(table.columns);
    json.at("partitionColumns").get_to(table.partition_columns);
    json.at("bucketColumns").get_to(table.bucket_columns);
    json.at("buckets").get_to(table.bucket_count);
    json.at("properties").get_to(table.properties);
    json.at("writeIds").get_to(manifest.write_ids);
    json.at("directories").get_to(manifest.directories);
    json.at("files").get_to(manifest.files);
    if (json.contains("constraints") &&
        !DecodeCatalogValue(json.at("constraints").dump(), manifest.constraints))
      return BadManifest("its constraints are damaged; copy the export again");
  } catch (const nlohmann::json::exception& error) {
    return BadManifest(std::string("it is damaged (") + error.what() + "); copy the export again");
  }
  for (const std::string& path : manifest.directories) SKEP_RETURN_IF_ERROR(CheckRelative(path));
  for (const auto& file : manifest.files) SKEP_RETURN_IF_ERROR(CheckRelative(file.path));
  return manifest;
}

}  // namespace skep::client
