skep_test(storage_meta_test
  SOURCES check_store_test.cc file_care_test.cc lock_file_test.cc log_fault_test.cc log_loss_test.cc log_store_test.cc
          meta_store_test.cc migrations_test.cc net_effects_test.cc record_test.cc reserved_store_test.cc segment_test.cc sqlite_fault_test.cc
          sqlite_store_test.cc store_crash_test.cc
  DEPS skep::storage_meta skep::testing_sqlite fmt::fmt)
target_compile_definitions(storage_meta_test PRIVATE SKEP_TEST_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
