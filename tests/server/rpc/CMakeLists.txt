skep_test(server_rpc_test DEPS skep::server skep::proto_stubs)
