add_test(NAME docs_names COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_names.sh" "${CMAKE_SOURCE_DIR}")
# The check itself must be able to fail.
add_test(NAME docs_names_catches COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_catches.sh" "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME docs_rules COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_rules.sh" "${CMAKE_SOURCE_DIR}")
add_test(NAME docs_links COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_links.py" "${CMAKE_SOURCE_DIR}")
add_test(NAME docs_installed COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_installed.sh" "${CMAKE_SOURCE_DIR}")
set_tests_properties(docs_names docs_names_catches docs_rules docs_links docs_installed PROPERTIES LABELS unit)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" ${SKEP_TEST_ENVIRONMENT})
add_test(NAME docs_walkthrough COMMAND Python3::Interpreter -B -m unittest test_walkthrough.Walkthrough
         WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME docs_tutorial_trino COMMAND Python3::Interpreter -B -m unittest test_walkthrough.WithTrino
         WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(docs_walkthrough PROPERTIES LABELS e2e TIMEOUT 600 ENVIRONMENT "${environment}")
set_tests_properties(docs_tutorial_trino PROPERTIES LABELS interop TIMEOUT 3600 ENVIRONMENT "${environment}")
