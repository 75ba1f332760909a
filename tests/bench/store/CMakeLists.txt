add_executable(store_bench)
skep_sources(store_bench)
target_link_libraries(store_bench PRIVATE skep::meta benchmark::benchmark)
