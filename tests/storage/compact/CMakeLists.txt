skep_test(storage_compact_test PROFILE test_arrow
  DEPS skep::storage_compact skep::storage_table skep::storage_format skep::storage_acid
       skep::storage_fs skep::storage_model skep::storage_base skep::client_ddl skep::arrow fmt::fmt)
