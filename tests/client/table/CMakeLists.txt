skep_test(client_table_test DEPS skep::client)
