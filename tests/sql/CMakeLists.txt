skep_python_tests(sql INTEROP beeline)
