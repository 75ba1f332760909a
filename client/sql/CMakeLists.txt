file(GLOB sources CONFIGURE_DEPENDS extension/*.cc)
skep_unity_batches(sources skep_duckdb_extension ${sources})
add_library(skep_duckdb_extension SHARED ${sources})
target_link_libraries(skep_duckdb_extension PRIVATE skep_options skep::duckdb)
target_link_options(skep_duckdb_extension PRIVATE LINKER:--as-needed)
target_include_directories(skep_duckdb_extension SYSTEM PRIVATE "${SKEP_DUCKDB_DIR}")
target_compile_options(skep_duckdb_extension PRIVATE $<$<BOOL:${SKEP_QUICK_BUILD}>:-O0>)
set_target_properties(skep_duckdb_extension PROPERTIES INSTALL_RPATH "$ORIGIN")

# The code that runs for each row.
set(per_row engine/*.cc kernels/*.cc translate/conversions.cc translate/decimals.cc statements/writes/change_writer.cc)
skep_module(client_sql_engine PROFILE arrow SOURCES ${per_row}
  HOT engine/vector_writer.cc engine/vectors.cc kernels/json_path.cc kernels/regex.cc kernels/time_patterns.cc
      statements/writes/change_writer.cc
  PUBLIC skep::client_table ${SKEP_DUCKDB} skep::arrow absl::synchronization
  PRIVATE absl::strings absl::time fmt::fmt OpenSSL::Crypto PkgConfig::pcre2 pugixml::pugixml ZLIB::ZLIB
          nlohmann_json::nlohmann_json)
add_dependencies(skep_client_sql_engine skep_duckdb_extension)
target_include_directories(skep_client_sql_engine SYSTEM PUBLIC "$<BUILD_INTERFACE:${SKEP_DUCKDB_DIR}>")

skep_module(client_sql PROFILE cold SOURCES *.cc */*.cc */*/*.cc EXCLUDE ${per_row} extension/*.cc
  APART public_connection.cc parameters.cc statements/listings/activity.cc statements/table_version.cc
  PUBLIC skep::client_table skep::arrow
  PRIVATE skep::proto_wire skep::storage_remote skep::client_sql_engine skep::client_catalog skep::client_ddl skep::client_ingest absl::strings absl::time
          fmt::fmt nlohmann_json::nlohmann_json)
