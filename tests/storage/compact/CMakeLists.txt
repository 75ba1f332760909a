skep_test(storage_compact_test DEPS skep::client)
