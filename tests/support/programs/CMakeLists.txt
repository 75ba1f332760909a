if(NOT TARGET skepd OR NOT TARGET skepctl OR NOT TARGET skep_orders)
  return()
endif()

# The daemon with points at which it kills itself: never installed.
add_executable(skepd_crash)
skep_sources(skepd_crash SOURCES crash_points.cc skepd_crash.cc)
target_link_libraries(skepd_crash PRIVATE skep::server)

add_library(skep_e2e STATIC)
skep_sources(skep_e2e PROFILE test SOURCES processes.cc)
target_include_directories(skep_e2e PUBLIC "${CMAKE_SOURCE_DIR}")
target_link_libraries(skep_e2e PUBLIC skep::testing)
target_compile_definitions(skep_e2e PRIVATE
  SKEP_SKEPD="$<TARGET_FILE:skepd>" SKEP_SKEPD_CRASH="$<TARGET_FILE:skepd_crash>"
  SKEP_SKEPCTL="$<TARGET_FILE:skepctl>" SKEP_EXAMPLE="$<TARGET_FILE:skep_orders>")
add_dependencies(skep_e2e skepd skepd_crash skepctl skep_orders)

if(NOT SKEP_SANITIZE AND NOT CMAKE_CROSSCOMPILING)  # a sanitizer must be the first library
  add_library(skep_fork_server MODULE fork_server.cc)
  target_link_libraries(skep_fork_server PRIVATE skep_options ${CMAKE_DL_LIBS})
endif()
