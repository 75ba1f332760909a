set(path "${PROJECT_BINARY_DIR}/tests/thrift:${PROJECT_BINARY_DIR}/tests/metastore")
foreach(area python tables service metastore remote sql failover thrift)
  string(APPEND path ":${PROJECT_SOURCE_DIR}/tests/${area}")
endforeach()

# Each entry is one process, whose tests share a cluster. Those of test_remote start their own.
set(statements test_reads test_writes test_streams test_connections test_failures)
set(values test_fixtures test_generated)
set(remote test_remote)
foreach(version 3.5.6 4.3.0)
  foreach(suite statements values remote)
    add_test(NAME spark_${version}_${suite}
             COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run.sh" ${version} "${SKEP_THRIFT_PYTHON}" -B -m unittest ${${suite}}
             WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(spark_${version}_${suite} PROPERTIES LABELS interop TIMEOUT 7200 RESOURCE_LOCK spark_jar
      ENVIRONMENT "SKEPD=$<TARGET_FILE:skepd>;SKEPCTL=$<TARGET_FILE:skepctl>;PYTHONPATH=${path}")
  endforeach()
endforeach()
