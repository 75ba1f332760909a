skep_test(server_monitor_test DEPS skep::server)
