skep_test(storage_meta_test
  DEPS skep::storage_postgres skep::testing_sqlite fmt::fmt)
target_compile_definitions(storage_meta_test PRIVATE SKEP_TEST_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
