skep_test(proto_wire_test PROFILE test_rpc
  DEPS skep::server_rpc_commands
  LABELS unit)
