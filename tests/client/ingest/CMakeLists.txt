skep_test(client_ingest_test DEPS skep::client)
