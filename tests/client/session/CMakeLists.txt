skep_test(client_session_test PROFILE test_rpc
  DEPS skep::client_session skep::proto_stubs skep::proto_wire skep::server_rpc nlohmann_json::nlohmann_json)
