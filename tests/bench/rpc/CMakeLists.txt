# What both programs share: an echo to compare with, a load generator, processes.
add_library(skep_bench_parts STATIC)
skep_sources(skep_bench_parts PROFILE rpc SOURCES bed.cc cycles.cc echo_server.cc figure.cc load.cc measure.cc processes.cc)
target_link_libraries(skep_bench_parts PUBLIC skep_options skep::server_loop skep::proto_wire skep::storage_fs
                                              skep::proto_stubs absl::synchronization fmt::fmt)

add_executable(skep_bench)
skep_sources(skep_bench PROFILE rpc SOURCES skep_bench.cc workloads.cc)
target_link_libraries(skep_bench PRIVATE skep_bench_parts nlohmann_json::nlohmann_json)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
add_executable(core_bench)
skep_sources(core_bench PROFILE rpc SOURCES core_bench.cc *_figures.cc http2_load.cc session_load.cc)
target_link_libraries(core_bench PRIVATE skep_bench_parts skep::storage_meta PkgConfig::nghttp2)

# The numbers are read by people; that the programs work is tested, with few calls.
foreach(program skep_bench core_bench)
  add_dependencies(${program} skepd)
  target_compile_definitions(${program} PRIVATE SKEPD_PATH="$<TARGET_FILE:skepd>")
endforeach()
add_test(NAME skep_bench_smoke COMMAND skep_bench --pairs 1 --calls 300 --starts 1 --no-floors)
add_test(NAME core_bench_smoke COMMAND core_bench --rounds 1 --calls 300 --open 1000 --waiters 100 --history 1000
                                       --tables 10 --no-floors)
set_tests_properties(skep_bench_smoke core_bench_smoke PROPERTIES LABELS e2e TIMEOUT 120)
