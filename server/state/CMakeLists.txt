skep_module(server_state SOURCES *.cc */*.cc
  PUBLIC skep::storage_model absl::btree absl::flat_hash_map absl::flat_hash_set absl::hash absl::inlined_vector
         absl::time
  PRIVATE fmt::fmt nlohmann_json::nlohmann_json PkgConfig::zstd)
