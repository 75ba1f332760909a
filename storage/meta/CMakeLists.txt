skep_module(storage_meta SOURCES *.cc */*.cc
  PUBLIC skep::storage_base skep::storage_fs skep::storage_model SQLite::SQLite3
  PRIVATE absl::flat_hash_set fmt::fmt nlohmann_json::nlohmann_json)
