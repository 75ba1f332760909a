pkg_check_modules(libpq REQUIRED IMPORTED_TARGET GLOBAL libpq)

skep_module(storage_meta SOURCES *.cc */*.cc EXCLUDE postgres/*.cc
  PUBLIC skep::storage_base skep::storage_fs skep::storage_model SQLite::SQLite3
  PRIVATE absl::flat_hash_set fmt::fmt nlohmann_json::nlohmann_json)

skep_module(storage_postgres PROFILE cold SOURCES postgres/*.cc
  PUBLIC skep::storage_meta PkgConfig::libpq
  PRIVATE fmt::fmt)
