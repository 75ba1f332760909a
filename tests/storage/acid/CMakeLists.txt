skep_test(storage_acid_test
  DEPS skep::storage_acid skep::storage_model skep::storage_base fmt::fmt)
