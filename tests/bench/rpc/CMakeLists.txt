# What both programs share: an echo to compare with, a load generator, processes.
add_library(skep_bench_parts STATIC)
skep_sources(skep_bench_parts SOURCES bed.cc cycles.cc echo_server.cc figure.cc load.cc measure.cc processes.cc)
target_link_libraries(skep_bench_parts PUBLIC skep::server skep::proto_stubs)

add_executable(skep_bench)
skep_sources(skep_bench SOURCES skep_bench.cc workloads.cc)
target_link_libraries(skep_bench PRIVATE skep_bench_parts nlohmann_json::nlohmann_json)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
add_executable(core_bench)
skep_sources(core_bench SOURCES core_bench.cc *_figures.cc http2_load.cc session_load.cc)
target_link_libraries(core_bench PRIVATE skep_bench_parts skep::meta PkgConfig::nghttp2)

# The numbers are read by people; that the programs work is tested, with few calls.
foreach(program skep_bench core_bench)
  add_dependencies(${program} skepd)
  target_compile_definitions(${program} PRIVATE SKEPD_PATH="$<TARGET_FILE:skepd>")
endforeach()
skep_suite(skep_bench_smoke COMMAND skep_bench --pairs 1 --calls 300 --starts 1 --no-floors LABELS e2e TIMEOUT 120)
skep_suite(core_bench_smoke COMMAND core_bench --rounds 1 --calls 300 --open 1000 --waiters 100 --history 1000
                                       --tables 10 --no-floors LABELS e2e TIMEOUT 120)
