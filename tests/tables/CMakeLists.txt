find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(suite inputs ingest parallel_parsing large_loads outages many_partitions rows catalog warehouse kinds model field_names random random_hive links hive)
  add_test(NAME tables_${suite} COMMAND Python3::Interpreter -B -m unittest test_${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" ${SKEP_TEST_ENVIRONMENT})
  set_tests_properties(tables_${suite} PROPERTIES LABELS e2e TIMEOUT 1800 ENVIRONMENT "${environment}")
endforeach()
set_tests_properties(tables_hive tables_random_hive PROPERTIES LABELS interop)
