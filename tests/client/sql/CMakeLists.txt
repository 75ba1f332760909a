skep_test(client_sql_test DEPS skep::client)
