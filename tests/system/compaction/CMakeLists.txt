skep_python_tests(compaction ENVIRONMENT "SKEPD_CRASH=${PROJECT_BINARY_DIR}/tests/support/programs/skepd_crash")
