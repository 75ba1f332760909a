skep_python_tests(endpoint THRIFT
  INTEROP trino trino_catalog random_trino hive_driver spark_catalog pyiceberg kerberos_login takeover differences
          generated_sql trino_failover trino_kills trino_order other_engines hive_events delegation cut_files
          beeline_output)
set(isolated "${PROJECT_SOURCE_DIR}/tests/support/interop/isolated.sh")
skep_python_test(endpoint_hiveserver interop test_hiveserver WITHOUT test_hiveserver.Hive3)
skep_python_test(endpoint_hiveserver3 interop test_hiveserver.Hive3 LAUNCHER "${isolated}" hiveserver3)
skep_python_test(endpoint_hadoop_formats interop test_hadoop_formats WITHOUT test_hadoop_formats.Hive3)
skep_python_test(endpoint_hadoop_formats3 interop test_hadoop_formats.Hive3 LAUNCHER "${isolated}" hiveserver3)
skep_python_test(endpoint_proxy_users interop test_proxy_users LAUNCHER "${isolated}" kdc,hiveserver,hiveserver3,spark_sql)
skep_python_test(endpoint_cloud_engines interop test_cloud_engines LAUNCHER "${isolated}" azurite,gcs,hive,trino,wasb_jars)
