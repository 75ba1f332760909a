skep_test(client_cli_test PROFILE test_arrow
  DEPS skep::client_cli skep::client_session skep::client_ddl skep::storage_format skep::storage_fs
       skep::client_table skep::storage_compact)
