skep_test(storage_base_test
  DEPS skep::storage_base)
