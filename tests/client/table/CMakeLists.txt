skep_test(client_table_test PROFILE test_arrow
  DEPS skep::client_table skep::arrow)
