skep_test(client_catalog_test DEPS skep::client_catalog)
