skep_test(metastore_conversion_test DEPS skep::server)
