pkg_check_modules(libedit REQUIRED IMPORTED_TARGET GLOBAL libedit)

# CLI11 is slow to compile: only the files that define and parse commands include it.
skep_module(client_cli PROFILE cold SOURCES *.cc */*.cc EXCLUDE main.cc
  APART arguments/*_definitions.cc arguments/command_line.cc arguments/reference.cc
  HOT compaction/targets.cc output/column_text.cc output/listing.cc output/row_printer.cc output/separated.cc
  PUBLIC skep::client_session skep::proto_wire skep::storage_fs nlohmann_json::nlohmann_json
  PRIVATE skep::client_catalog skep::client_ingest skep::client_kafka skep::client_iceberg skep::client_sql PkgConfig::libedit pugixml::pugixml
          skep::client_metastore skep::client_table skep::storage_trash absl::strings absl::time CLI11::CLI11 fmt::fmt)

add_executable(skepctl)
skep_sources(skepctl PROFILE cold SOURCES main.cc)
include(SkepStartup)
skep_link_for_fast_start(skepctl)
skep_link_hot_first(skepctl)
target_link_libraries(skepctl PRIVATE skep_options skep::client_cli skep::storage_remote)
