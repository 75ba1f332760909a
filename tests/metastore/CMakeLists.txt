skep_test(metastore_conversion_test DEPS skep::server_metastore)

# Debian's python3-thrift is installed for the system's interpreter, which may not be the first on the PATH.
function(has_thrift result python)
  execute_process(COMMAND "${python}" -c "import thrift" RESULT_VARIABLE failed ERROR_QUIET)
  if(failed)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_program(SKEP_THRIFT_PYTHON python3 VALIDATOR has_thrift REQUIRED)

set(proto "${PROJECT_SOURCE_DIR}/proto")
add_custom_command(
  OUTPUT hive_setup/Setup.py
  COMMAND "${SKEP_THRIFT}" -r --gen py -I "${proto}/hive" -I "${PROJECT_SOURCE_DIR}/client/hive" -out .
          "${CMAKE_CURRENT_SOURCE_DIR}/setup.thrift"
  DEPENDS setup.thrift "${proto}/hive/hive.thrift" "${PROJECT_SOURCE_DIR}/client/hive/calls.thrift"
  VERBATIM)
add_custom_target(metastore_python ALL DEPENDS hive_setup/Setup.py)

function(metastore_test name label hive)
  add_test(NAME metastore_${name} COMMAND "${SKEP_THRIFT_PYTHON}" -B -m unittest ${ARGN}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" "SKEP_TEST_WITH_HIVE=${hive}"
                  "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables:${PROJECT_SOURCE_DIR}/tests/remote:${CMAKE_CURRENT_BINARY_DIR}:${PROJECT_SOURCE_DIR}/tests/thrift"
                  ${SKEP_TEST_ENVIRONMENT})
  set_tests_properties(metastore_${name} PROPERTIES LABELS ${label} TIMEOUT 1800 ENVIRONMENT "${environment}")
endfunction()

set(suites test_worker test_services test_import test_remote_tables)
metastore_test(mock e2e 0 ${suites} test_connection test_worker_links test_iceberg_columns)
metastore_test(hive interop 1 ${suites} test_hive_compactor test_hive_security)
foreach(database postgres mariadb)
  metastore_test(hive3_${database} interop 1 test_hive3_worker test_hive3_engines)
  set_property(TEST metastore_hive3_${database} APPEND PROPERTY ENVIRONMENT SKEP_TEST_DATABASE=${database})
endforeach()
