# The code that runs for each row.
set(per_row engine/*.cc kernels/*.cc translate/conversions.cc translate/decimals.cc statements/change_writer.cc)
skep_module(client_sql_engine PROFILE arrow SOURCES ${per_row}
  HOT engine/key_filter.cc engine/vectors.cc statements/change_writer.cc
  PUBLIC skep::client_table ${SKEP_DUCKDB} skep::arrow absl::synchronization
  PRIVATE absl::strings absl::time fmt::fmt OpenSSL::Crypto PkgConfig::pcre2 pugixml::pugixml ZLIB::ZLIB
          nlohmann_json::nlohmann_json)
target_include_directories(skep_client_sql_engine SYSTEM PUBLIC "$<BUILD_INTERFACE:${SKEP_DUCKDB_DIR}>")

skep_module(client_sql PROFILE cold SOURCES *.cc */*.cc */*/*.cc EXCLUDE ${per_row}
  APART public_connection.cc parameters.cc statements/activity.cc statements/table_version.cc
  PUBLIC skep::client_table skep::arrow
  PRIVATE skep::proto_wire skep::storage_remote skep::client_sql_engine skep::client_catalog skep::client_ddl absl::strings absl::time fmt::fmt
          nlohmann_json::nlohmann_json)
