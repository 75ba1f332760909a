skep_python_tests(files PATH build/deps/python build/deps/pyorc)
skep_python_test(files_hive interop test_untidy.Live test_formats.ReadByHive)
skep_python_test(files_servers interop test_writers.Servers)
