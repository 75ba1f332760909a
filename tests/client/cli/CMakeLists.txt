skep_test(client_cli_test
  SOURCES change_test.cc command_line_test.cc error_text_test.cc explain_test.cc human_test.cc listing_test.cc orc_test.cc rows_test.cc
          show_test.cc watch_test.cc where_test.cc
  DEPS skep::client_cli skep::client_session skep::client_ddl skep::storage_format skep::storage_fs)
