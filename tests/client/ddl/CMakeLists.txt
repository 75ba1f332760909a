skep_test(client_ddl_test
  DEPS skep::client_ddl nlohmann_json::nlohmann_json)
