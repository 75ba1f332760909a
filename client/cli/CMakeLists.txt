# skepctl, and the modules that only it uses.
pkg_check_modules(libedit REQUIRED IMPORTED_TARGET GLOBAL libedit)
# Only librdkafka's header is used here: the library is loaded when a topic is first read.
find_path(SKEP_RDKAFKA_INCLUDE_DIR librdkafka/rdkafka.h REQUIRED)

skep_library(cli PUBLIC skep::client skep::hive PRIVATE skep::parquet CLI11::CLI11 PkgConfig::libedit pugixml::pugixml)
target_include_directories(skep_cli SYSTEM PRIVATE "${SKEP_RDKAFKA_INCLUDE_DIR}")
skep_batch(skep_cli rows HOT output/column_text.cc output/row_printer.cc output/separated.cc)
skep_batch(skep_cli commands . EXCLUDE main.cc)
skep_batch(skep_cli integrations ../iceberg ../kafka ../metastore)

add_executable(skepctl)
skep_sources(skepctl SOURCES main.cc)
include(SkepStartup)
skep_link_for_fast_start(skepctl)
target_link_libraries(skepctl PRIVATE skep::cli)
