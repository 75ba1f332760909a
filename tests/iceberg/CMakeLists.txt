skep_python_tests(iceberg PATH tests/remote tests/thrift build/deps/python INTEROP readers)
