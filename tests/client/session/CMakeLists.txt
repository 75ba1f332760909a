skep_test(client_session_test DEPS skep::client skep::proto_stubs skep::server)
