skep_test(client_ddl_test DEPS skep::client)
