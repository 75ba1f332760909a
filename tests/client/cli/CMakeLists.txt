skep_test(client_cli_test DEPS skep::cli)
