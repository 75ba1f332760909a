# The client library, which the Python package and installed programs link too.
include_directories(SYSTEM "${SKEP_DUCKDB_DIR}")

add_library(skep_duckdb_extension SHARED)
skep_batch(skep_duckdb_extension all sql/extension)
target_link_libraries(skep_duckdb_extension PRIVATE skep_options skep::duckdb)
target_link_options(skep_duckdb_extension PRIVATE LINKER:--as-needed)
set_target_properties(skep_duckdb_extension PROPERTIES INSTALL_RPATH "$ORIGIN")

skep_library(client
  PUBLIC skep::wire ${SKEP_DUCKDB}
  PRIVATE OpenSSL::Crypto PkgConfig::pcre2 pugixml::pugixml ZLIB::ZLIB)
add_dependencies(skep_client skep_duckdb_extension)
target_include_directories(skep_client SYSTEM INTERFACE "$<BUILD_INTERFACE:${SKEP_DUCKDB_DIR}>")

skep_batch(skep_client rows HOT
  ingest/csv/csv_block.cc ingest/csv/csv_source.cc ingest/reading/column_types.cc ingest/reading/nulls.cc
  ingest/reading/row_filter.cc ingest/reading/totals.cc ingest/source_position.cc ingest/value_parser.cc table/find_rows.cc
  sql/engine/vector_writer.cc sql/engine/vectors.cc sql/kernels/json_path.cc sql/kernels/regex.cc
  sql/kernels/time_patterns.cc sql/statements/writes/change_writer.cc)
skep_batch(skep_client session session table)
skep_batch(skep_client catalog catalog ingest)
skep_batch(skep_client sql ddl sql EXCLUDE sql/extension)
