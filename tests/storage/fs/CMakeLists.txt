skep_test(storage_fs_test)
