skep_suite(docs_names COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_names.sh" "${CMAKE_SOURCE_DIR}")
# The check itself must be able to fail.
skep_suite(docs_names_catches COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_catches.sh" "${CMAKE_CURRENT_SOURCE_DIR}")
skep_suite(docs_rules COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_rules.sh" "${CMAKE_SOURCE_DIR}")
skep_suite(docs_links COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_links.py" "${CMAKE_SOURCE_DIR}")
skep_suite(docs_installed COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_installed.sh" "${CMAKE_SOURCE_DIR}")

skep_python_tests(docs PATH deploy/manual INTEROP site browser)
if(NOT SKEP_BUILD_PYTHON)  # the examples need the package
  set_property(DIRECTORY APPEND PROPERTY SKEP_TAKEN_TESTS test_examples)
endif()
skep_python_test(docs_tutorial_trino interop test_walkthrough.WithTrino)
