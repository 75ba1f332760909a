skep_python_tests(python INTEROP install)
skep_python_test(python_tools interop test_tools LAUNCHER "${CMAKE_CURRENT_SOURCE_DIR}/suites/run.sh")
skep_python_test(python_random_sqlalchemy interop test_random_sqlalchemy LAUNCHER "${CMAKE_CURRENT_SOURCE_DIR}/suites/run.sh")
