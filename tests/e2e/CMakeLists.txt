# Real binaries on real files.
if(NOT TARGET skepd OR NOT TARGET skepctl OR NOT TARGET skep_orders)
  return()
endif()

# The daemon with points at which it kills itself: never installed.
add_executable(skepd_crash)
skep_sources(skepd_crash PROFILE cold SOURCES crash_points.cc skepd_crash.cc)
skep_link_hot_first(skepd_crash)
target_link_libraries(skepd_crash PRIVATE skep_options skep::server_daemon skep::storage_meta)

add_library(skep_e2e STATIC)
skep_sources(skep_e2e PROFILE test EXCLUDE *_test.cc bad_*.cc crash_points.cc skepd_crash.cc)
target_include_directories(skep_e2e PUBLIC "${CMAKE_SOURCE_DIR}")
target_link_libraries(skep_e2e PUBLIC skep::testing)
target_compile_definitions(skep_e2e PRIVATE
  SKEP_SKEPD="$<TARGET_FILE:skepd>" SKEP_SKEPD_CRASH="$<TARGET_FILE:skepd_crash>"
  SKEP_SKEPCTL="$<TARGET_FILE:skepctl>" SKEP_EXAMPLE="$<TARGET_FILE:skep_orders>")
add_dependencies(skep_e2e skepd skepd_crash skepctl skep_orders)

skep_test(e2e_test PROFILE test_arrow
  SOURCES *_test.cc ../storage/format/made_file.cc EXCLUDE bad_*.cc kill_test.cc
  DEPS skep_e2e skep::client_ingest skep::client_sql skep::storage_format skep::orc_proto nlohmann_json::nlohmann_json LABELS e2e)
skep_test(e2e_bad_input_test PROFILE test_arrow SOURCES bad_*.cc
  DEPS skep_e2e skep::client_sql skep::arrow LABELS e2e TIMEOUT 900)
skep_test(e2e_kill_test SOURCES kill_test.cc DEPS skep_e2e LABELS e2e TIMEOUT 1800)

add_test(NAME service_files COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/service_files.sh" "${CMAKE_BINARY_DIR}/deploy/skepd.service"
         "${CMAKE_SOURCE_DIR}/deploy/systemd/skep.sysusers" "${CMAKE_SOURCE_DIR}/deploy/systemd/skep.tmpfiles")
set_tests_properties(service_files PROPERTIES LABELS e2e SKIP_RETURN_CODE 77)
if(NOT SKEP_SANITIZE)
  add_test(NAME file_access COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/file_access_test.sh" "$<TARGET_FILE:skepd>"
           "$<TARGET_FILE:skepctl>" "$<TARGET_FILE:skep_orders>")
  set_tests_properties(file_access PROPERTIES LABELS e2e SKIP_RETURN_CODE 77 TIMEOUT 300)
  add_test(NAME install COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install_test.sh" "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}")
  set_tests_properties(install PROPERTIES LABELS e2e TIMEOUT 600)
endif()
if(CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/dev")
  add_test(NAME quickstart COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/quickstart_test.sh" "${CMAKE_SOURCE_DIR}")
  set_tests_properties(quickstart PROPERTIES LABELS e2e TIMEOUT 900 RUN_SERIAL ON)
endif()
