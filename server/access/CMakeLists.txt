skep_module(server_access PROFILE rpc
  PUBLIC skep::server_loop skep::storage_fs absl::flat_hash_map
  PRIVATE absl::strings absl::time fmt::fmt nlohmann_json::nlohmann_json)
