skep_python_tests(errors)
