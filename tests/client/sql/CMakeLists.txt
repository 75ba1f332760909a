skep_test(client_sql_test DEPS skep::client_sql skep::client_sql_engine)
