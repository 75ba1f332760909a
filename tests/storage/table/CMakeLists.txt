skep_test(storage_table_test PROFILE test_arrow
  DEPS skep::storage_table skep::arrow fmt::fmt)
