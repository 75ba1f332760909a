skep_python_tests(failover PATH tests/service tests/workload tests/remote build/deps/python)
# The hosts and their network exist only in these namespaces, which need root.
skep_python_test(failover_workload slow test_workload_hosts LAUNCHER unshare --net --mount)
