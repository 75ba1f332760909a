# The tools that run the tests.
skep_python_tests(tools ENVIRONMENT "SKEP_BUILD_DIR=${PROJECT_BINARY_DIR}")
if(SKEP_SANITIZE OR NOT SKEP_UNITY)  # these have neither all suites nor the fork server
  set_property(DIRECTORY APPEND PROPERTY SKEP_TAKEN_TESTS test_affected test_fork_server)
endif()
