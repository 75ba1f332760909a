set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one for which deploy/setup-python.sh installed gRPC
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>"
                "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables:${PROJECT_SOURCE_DIR}/tests/sql:${PROJECT_SOURCE_DIR}/tests/remote:${PROJECT_SOURCE_DIR}/build/deps/python"
                "SKEP_DESCRIPTORS=${PROJECT_BINARY_DIR}/proto/descriptor_set" ${SKEP_TEST_ENVIRONMENT})
foreach(suite recorded_files unknown_contents checksums warehouse_identity move restore archive operator engines roles security health monitoring monitoring_tools)
  add_test(NAME service_${suite} COMMAND Python3::Interpreter -B -m unittest test_${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(service_${suite} PROPERTIES LABELS e2e TIMEOUT 1800 ENVIRONMENT "${environment}")
endforeach()
set_tests_properties(service_monitoring_tools PROPERTIES LABELS interop)
