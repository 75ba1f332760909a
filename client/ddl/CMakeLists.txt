skep_module(client_ddl PROFILE cold
  PUBLIC skep::storage_model
  PRIVATE absl::strings nlohmann_json::nlohmann_json)
