skep_python_tests(service PATH tests/sql tests/remote build/deps/python INTEROP monitoring_tools)
