add_library(orc_bench_codec STATIC)
skep_sources(orc_bench_codec SOURCES our_codec.cc event_batches.cc counting_fs.cc ../rpc/figure.cc)
target_link_libraries(orc_bench_codec PUBLIC skep::storage)
add_executable(orc_bench)
skep_sources(orc_bench SOURCES orc_bench.cc bench_rows.cc)
target_link_libraries(orc_bench PRIVATE orc_bench_codec)
add_executable(orc_write_bench)
skep_sources(orc_write_bench SOURCES write_bench.cc)
target_link_libraries(orc_write_bench PRIVATE orc_bench_codec)
# The numbers are read by people; that the programs work is tested, with few rows.
skep_suite(orc_bench_smoke COMMAND orc_bench --rows 5000 --rounds 1 --no-floors LABELS e2e TIMEOUT 120)
skep_suite(orc_write_bench_smoke COMMAND orc_write_bench 5000 1 LABELS e2e TIMEOUT 120)

# Counts by replacing malloc, which sanitizers do too, and which would slow the others down.
if(NOT SKEP_SANITIZE)
  add_executable(orc_memory_bench memory_bench.cc "${CMAKE_SOURCE_DIR}/tests/storage/format/counted_memory.cc")
  target_link_libraries(orc_memory_bench PRIVATE skep_options orc_bench_codec)
  skep_suite(orc_memory_bench_smoke COMMAND orc_memory_bench 5000 LABELS e2e TIMEOUT 120)
endif()
