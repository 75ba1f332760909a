skep_python_tests(metastore_mock THRIFT ENVIRONMENT SKEP_TEST_WITH_HIVE=0 "SKEP_TEST_PYTHON=${Python3_EXECUTABLE}")
skep_python_test(metastore_hive_follower interop AGAIN test_follower test_cutover test_late_writers
                 ENVIRONMENT SKEP_TEST_WITH_HIVE=1)
skep_python_test(metastore_half_moved interop test_half_moved ENVIRONMENT SKEP_TEST_WITH_HIVE=1)
skep_python_test(metastore_hive3_follower interop test_hive3_follower ENVIRONMENT SKEP_TEST_WITH_HIVE=1)
foreach(site postgres lockless derby hive3)
  skep_python_test(metastore_cutover_${site} interop test_random_cutover test_interrupted_cutover test_transaction_gap
                   ENVIRONMENT SKEP_TEST_SITE=${site})
endforeach()
foreach(site postgres hive3)
  skep_python_test(metastore_assess_${site} interop test_random_assess ENVIRONMENT SKEP_TEST_SITE=${site})
endforeach()
foreach(site Hive4 Lockless OnHdfs OnS3)
  string(TOLOWER ${site} name)
  skep_python_test(metastore_live_${name} interop test_live_hive.${site})
endforeach()
skep_python_test(metastore_live_hive3 interop test_live_hive.Hive3
                 LAUNCHER "${PROJECT_SOURCE_DIR}/tests/support/interop/isolated.sh" hiveserver3,metastore3,trino,java25)
set_property(DIRECTORY APPEND PROPERTY SKEP_TAKEN_TESTS test_live_hive)
