skep_test(server_thrift_test DEPS skep::server)
