add_executable(store_bench)
skep_sources(store_bench PROFILE core)
target_link_libraries(store_bench PRIVATE skep_options skep::storage_meta benchmark::benchmark)
