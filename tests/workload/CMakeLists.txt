find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>"
                "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables:${PROJECT_SOURCE_DIR}/build/deps/python" ${SKEP_TEST_ENVIRONMENT})
foreach(name workload workload_long)
  add_test(NAME ${name} COMMAND Python3::Interpreter -B -m unittest test_workload
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
endforeach()
set_tests_properties(workload PROPERTIES LABELS e2e TIMEOUT 1800 ENVIRONMENT "${environment}")
set_tests_properties(workload_long PROPERTIES LABELS slow TIMEOUT 7200
                     ENVIRONMENT "${environment};SKEP_WORKLOAD_KILLS=2000")
