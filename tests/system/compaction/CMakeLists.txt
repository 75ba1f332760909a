skep_python_tests(compaction ENVIRONMENT "SKEPD_CRASH=$<TARGET_FILE:skepd_crash>")
