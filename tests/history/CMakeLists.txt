skep_python_tests(history PATH tests/sql tests/remote tests/service build/deps/python INTEROP replicas_hive)
