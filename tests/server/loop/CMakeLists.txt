skep_test(server_loop_test PROFILE test_rpc
  DEPS skep::server_loop
  LABELS unit)
