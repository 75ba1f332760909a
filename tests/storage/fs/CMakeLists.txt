skep_test(storage_fs_test
  DEPS skep::storage_fs)
