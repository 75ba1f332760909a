skep_module(client_metastore PROFILE cold
  PUBLIC skep::client_catalog skep::client_hive
  PRIVATE skep::client_ddl absl::strings nlohmann_json::nlohmann_json)
