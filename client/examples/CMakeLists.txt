add_executable(skep_orders orders.cc)
skep_use_profile(skep_orders cold)
# Public headers only: the build sees what an installed copy would give.
target_link_libraries(skep_orders PRIVATE "$<BUILD_INTERFACE:skep_options>" skep::client_sql skep::arrow)
