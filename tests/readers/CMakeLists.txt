skep_python_tests(readers PATH tests/remote tests/thrift build/deps/python build/deps/pyorc INTEROP tiered)
skep_python_test(readers_generated interop test_readers)
