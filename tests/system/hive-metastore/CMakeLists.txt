skep_python_tests(metastore_mock THRIFT ENVIRONMENT SKEP_TEST_WITH_HIVE=0)
skep_python_test(metastore_hive interop test_hive_compactor test_hive_security
                 AGAIN test_worker test_hours test_services test_import test_remote_tables ENVIRONMENT SKEP_TEST_WITH_HIVE=1)
foreach(database postgres mariadb)
  skep_python_test(metastore_hive3_${database} interop test_hive3_worker test_hive3_engines
                   ENVIRONMENT SKEP_TEST_WITH_HIVE=1 SKEP_TEST_DATABASE=${database})
endforeach()
