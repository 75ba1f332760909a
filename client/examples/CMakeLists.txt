add_executable(skep_orders orders.cc)
skep_use_profile(skep_orders product)
# Public headers only: the build sees what an installed copy would give.
target_link_libraries(skep_orders PRIVATE skep::client)
