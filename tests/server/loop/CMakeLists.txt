skep_test(server_loop_test DEPS skep::server)
