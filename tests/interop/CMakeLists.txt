skep_test(interop_test PROFILE test_arrow SOURCES *.cc ../storage/compact/hive_tables.cc
  DEPS skep::storage_compact skep::client_ddl skep::arrow nlohmann_json::nlohmann_json absl::strings fmt::fmt
  LABELS interop TIMEOUT 1800)
