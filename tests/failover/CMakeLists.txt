set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one for which deploy/setup-python.sh installed gRPC
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>"
                "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables:${PROJECT_SOURCE_DIR}/tests/service:${PROJECT_SOURCE_DIR}/tests/workload:${PROJECT_SOURCE_DIR}/tests/remote:${PROJECT_SOURCE_DIR}/build/deps/python"
                "SKEP_DESCRIPTORS=${PROJECT_BINARY_DIR}/proto/descriptor_set" ${SKEP_TEST_ENVIRONMENT})
foreach(suite daemons database operations setups)
  add_test(NAME failover_${suite} COMMAND Python3::Interpreter -B -m unittest test_${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(failover_${suite} PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")
endforeach()
# The hosts and their network exist only in these namespaces, which need root.
add_test(NAME failover_workload
         COMMAND unshare --net --mount "${Python3_EXECUTABLE}" -B -m unittest test_workload_hosts
         WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(failover_workload PROPERTIES LABELS slow TIMEOUT 7200 ENVIRONMENT "${environment}")
