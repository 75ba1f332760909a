add_executable(scan_bench)
skep_sources(scan_bench SOURCES *.cc ../rpc/figure.cc ../orc/bench_rows.cc)
target_link_libraries(scan_bench PRIVATE skep::client)
skep_suite(scan_bench_smoke COMMAND scan_bench 20000 LABELS e2e TIMEOUT 120)
