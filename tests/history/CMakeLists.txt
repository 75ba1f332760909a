set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one for which deploy/setup-python.sh installed gRPC
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(tests "${PROJECT_SOURCE_DIR}/tests")
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" ${SKEP_TEST_ENVIRONMENT}
    "PYTHONPATH=${tests}/tables:${tests}/sql:${tests}/remote:${tests}/service:${PROJECT_SOURCE_DIR}/build/deps/python")
foreach(suite versions removal database_operator erasure_report held_properties damage remote replicas failback space remote_replicas replicas_hive)
  add_test(NAME history_${suite} COMMAND Python3::Interpreter -B -m unittest test_${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(history_${suite} PROPERTIES LABELS e2e TIMEOUT 1800 ENVIRONMENT "${environment}")
endforeach()
set_tests_properties(history_replicas_hive PROPERTIES LABELS interop)
