skep_test(server_access_test DEPS skep::server)
