skep_test(storage_remote_test DEPS skep::storage_remote absl::time)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" ${SKEP_TEST_ENVIRONMENT}
    "SKEP_FS_CONFORMANCE=$<TARGET_FILE:storage_remote_test>" "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables")
if(SKEP_BUILD_PYTHON)
  list(APPEND environment
       "SKEP_PYTHON_PACKAGE=${PROJECT_BINARY_DIR}/client/python:${PROJECT_SOURCE_DIR}/build/deps/python")
endif()

function(skep_remote_test name label suite)
  add_test(NAME remote_${name} COMMAND Python3::Interpreter -B -m unittest ${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(remote_${name} PROPERTIES LABELS ${label} TIMEOUT 1800 ENVIRONMENT "${environment};${ARGN}")
endfunction()

skep_remote_test(tables e2e test_tables)
skep_remote_test(faults e2e test_faults)
skep_remote_test(slow_storage e2e "test_slow_storage.ChecksOnDemand;test_slow_storage.Stops;test_slow_storage.Cleaning")
skep_remote_test(large_table slow test_slow_storage.LargeTable)
skep_remote_test(trash e2e test_trash)
skep_remote_test(setups e2e "test_s3_setups;test_hdfs_setups")
skep_remote_test(minio interop "test_tables.S3Tables;test_minio_policy" SKEP_TEST_REAL_SERVERS=1)
skep_remote_test(hdfs interop test_tables.HdfsTables SKEP_TEST_REAL_SERVERS=1)
skep_remote_test(observer interop test_observer)
skep_remote_test(kerberos interop test_kerberos)
