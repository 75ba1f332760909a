skep_test(server_rpc_test PROFILE test_rpc
  DEPS skep::server_rpc skep::proto_stubs
  LABELS unit)
