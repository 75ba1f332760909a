# Each folder is a chapter of the manual, and names its own Python tests.
file(GLOB chapters CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */CMakeLists.txt)
list(TRANSFORM chapters REPLACE "/.*" "")
if(NOT SKEP_BUILD_PYTHON)
  list(REMOVE_ITEM chapters concurrency python)
endif()
foreach(chapter IN LISTS chapters)
  add_subdirectory(${chapter})
endforeach()

# The chapters' C++ tests share a few programs, because each takes long to link.
if(NOT TARGET skepd OR NOT TARGET skepctl OR NOT TARGET skep_orders)
  return()
endif()

skep_test(e2e_test
  SOURCES */*_test.cc ../storage/format/made_file.cc EXCLUDE errors/*.cc store/kill_test.cc compaction/hive_reads_test.cc
  DEPS skep_e2e skep::client skep::orc_proto LABELS e2e)
skep_test(e2e_bad_input_test SOURCES errors/*.cc DEPS skep_e2e skep::client LABELS e2e TIMEOUT 900)
skep_test(e2e_kill_test SOURCES store/kill_test.cc DEPS skep_e2e LABELS e2e TIMEOUT 1800)

skep_suite(service_files COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/operations/service_files.sh" "${CMAKE_BINARY_DIR}/deploy/skepd.service"
         "${CMAKE_SOURCE_DIR}/deploy/systemd/skep.sysusers" "${CMAKE_SOURCE_DIR}/deploy/systemd/skep.tmpfiles"
           LABELS e2e)
if(NOT SKEP_SANITIZE)
  skep_suite(file_access COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/security/file_access_test.sh" "$<TARGET_FILE:skepd>"
           "$<TARGET_FILE:skepctl>" "$<TARGET_FILE:skep_orders>"
           NEEDS skepd skepctl skep_orders LABELS e2e TIMEOUT 300)
  skep_suite(install COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/getting-started/install_test.sh" "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}"
           NEEDS skepd skepctl LABELS e2e TIMEOUT 600)
endif()
if(CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/dev")
  skep_suite(quickstart COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/getting-started/quickstart_test.sh" "${CMAKE_SOURCE_DIR}"
             NEEDS skepd skepctl LABELS e2e)
  set_tests_properties(quickstart PROPERTIES RUN_SERIAL ON)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  skep_test(interop_test SOURCES compaction/hive_reads_test.cc ../storage/compact/hive_tables.cc
    DEPS skep::client
    LABELS interop TIMEOUT 1800)
endif()
