add_executable(policy_bench)
skep_sources(policy_bench PROFILE core)
target_link_libraries(policy_bench PRIVATE skep_options skep::storage_compact fmt::fmt)
