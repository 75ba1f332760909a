add_executable(policy_bench)
skep_sources(policy_bench)
target_link_libraries(policy_bench PRIVATE skep::storage)
