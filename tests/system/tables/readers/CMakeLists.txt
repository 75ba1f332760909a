skep_python_tests(readers INTEROP tiered old_hive)
skep_python_test(readers_generated interop test_readers)
